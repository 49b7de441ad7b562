package io.keelmq.broker.simulation;

import io.keelmq.broker.simulation.clients.Monitor;
import io.keelmq.broker.simulation.cluster.Cluster;

/** What can happen next while a run plays. */
enum Action {
  SEND(30),
  JOIN(5),
  LEAVE(2),
  LEAVE_ALL(1),
  HOLD_MESSAGE(2),
  RELEASE_MESSAGES(1),
  QUERY_LAG(4),

  DEAD_LETTER(2),

  SET_RETENTION(2),
  ADD_GROUP(2),
  GROW_TOPIC(2),
  MOVE_TOPIC(1),
  DRAIN_GROUP(1),

  CHANGE_LEADER(4),
  STALL_REPLICA(2),
  BREAK_CALL(4),
  CUT_LINK(1),
  CRASH_BROKER(1),
  PURGE(1),
  PAUSE(1),
  CONVERT(1),
  SHORTEN_RETENTION(1),
  STOP_ARCHIVE(1);

  /** The parts of a run that actions use. */
  record Parts(Cluster cluster, Applications applications, Changes changes, Monitor monitor) {}

  private final int weight;

  Action(int weight) {
    this.weight = weight;
  }

  /** How often it happens, compared with the others. */
  int weight() {
    return weight;
  }

  void take(Parts run) {
    switch (this) {
      case SEND -> run.applications().send();
      case JOIN -> run.applications().anyMember().join();
      case LEAVE -> run.applications().anyMember().leave();
      case LEAVE_ALL -> run.applications().leaveAll();
      case HOLD_MESSAGE -> run.applications().holdMessage();
      case RELEASE_MESSAGES -> run.applications().anySubscription().release();
      case QUERY_LAG -> run.monitor().queryLag(run.applications().anySubscription());
      case DEAD_LETTER -> run.applications().deadLetter();
      case SET_RETENTION -> run.changes().setDeadLetterRetention();
      case ADD_GROUP -> run.changes().addGroup();
      case GROW_TOPIC -> run.changes().growTopic();
      case MOVE_TOPIC -> run.changes().moveTopic();
      case DRAIN_GROUP -> run.changes().drainGroup();
      case PURGE -> run.changes().purge();
      case SHORTEN_RETENTION -> run.changes().shortenRetention();
      case PAUSE -> run.changes().pause();
      case CONVERT -> run.applications().convert(run.changes().operator());
      case CHANGE_LEADER -> run.cluster().changeLeader();
      case STALL_REPLICA -> run.cluster().stallReplica();
      case BREAK_CALL -> run.cluster().network().breakAnyCall();
      case STOP_ARCHIVE -> run.cluster().archive().goDown();
      case CUT_LINK -> run.cluster().cutLink();
      case CRASH_BROKER -> run.cluster().crashBroker();
    }
  }
}
