package io.keelmq.remoting;

import io.keelmq.access.Need;
import io.keelmq.v1.ClientRefusal.Cause;

/**
 * What the caller of one request may do. The guard checks every right that the request itself
 * shows. A handler asks about those that depend on stored data. The answers follow changes of the
 * user's rights, so a handler may keep it. Thread-safe.
 */
public interface Permit {

  /** Allows everything and counts nothing, for tests of handlers. */
  Permit ALL =
      new Permit() {
        @Override
        public String user() {
          return "";
        }

        @Override
        public boolean may(Need need) {
          return true;
        }

        @Override
        public void require(Need need) {}

        @Override
        public boolean mayGetBodyFrom(String topic) {
          return true;
        }

        @Override
        public void requireBodyFrom(String topic) {}

        @Override
        public long allowedMessages() {
          return Long.MAX_VALUE;
        }

        @Override
        public void delivered(long messages, long bytes) {}

        @Override
        public void inflated(String topic, long moreBytes) {}

        @Override
        public void changed(String what) {}

        @Override
        public void ignored(Cause cause, String topic, String group, String reason) {}
      };

  /** The access key; empty in a cluster without users. */
  String user();

  boolean may(Need need);

  /**
   * @throws RemotingException if the caller lacks the right; the refusal is audited
   */
  void require(Need need);

  /**
   * Whether a retry, dead letter or transaction check may have its body.
   *
   * @param topic that the body comes from; empty if it is unknown or deleted
   */
  boolean mayGetBodyFrom(String topic);

  /** Refuses as {@link #require} does, unless {@link #mayGetBodyFrom} holds. */
  void requireBodyFrom(String topic);

  /** The number of messages that the caller's quotas allow now. If it is 0, ask again later. */
  long allowedMessages();

  /** Charges the messages of a response to the caller's quotas. */
  void delivered(long messages, long bytes);

  /** Charges the bytes by which a compressed body has grown. */
  void inflated(String topic, long moreBytes);

  /** Audits a change that the request's code does not show, such as an automatic creation. */
  void changed(String what);

  /**
   * Reports to operators what a handler has left undone without answering an error. The guard
   * counts errors itself, also those of oneway requests.
   *
   * @param topic the cluster's name, or empty; likewise the consumer group
   */
  void ignored(Cause cause, String topic, String group, String reason);
}
