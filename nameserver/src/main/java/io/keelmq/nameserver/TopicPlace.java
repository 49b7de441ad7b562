package io.keelmq.nameserver;

import io.keelmq.common.HostPort;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.RouteShaper;
import java.util.List;

/**
 * Where a topic is. Immutable.
 *
 * @param forSdks the part that SDKs receive
 * @param forOuterSdks the same for clients of the outer listener
 * @param calls replicas of its groups to which calls can be forwarded, best first
 */
record TopicPlace(RouteShaper.Place forSdks, RouteShaper.Place forOuterSdks, List<HostPort> calls) {

  RouteShaper.Place seenBy(Caller caller) {
    return caller.isOuter() ? forOuterSdks : forSdks;
  }
}
