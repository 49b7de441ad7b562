package io.keelmq.client.migrate.plan;

import io.keelmq.client.Admin;
import io.keelmq.client.Inspector;
import io.keelmq.client.definitions.Definitions;
import io.keelmq.client.definitions.DefinitionsFile;
import io.keelmq.client.definitions.Plan;
import io.keelmq.v1.ServerProcess;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The KeelMQ cluster that the applications move to. */
public interface Target {
  /** The settings of each broker that answers, defaults too. */
  List<Map<String, String>> settings();

  /** The lines of a definitions file that the cluster would refuse. */
  List<Plan.Row> conflicts(List<String> lines);

  static Target of(Admin admin, Inspector inspector) {
    return new Target() {
      @Override
      public List<Map<String, String>> settings() {
        return admin.reachableBrokers().values().stream()
            .map(address -> admin.describeServer(address, false).getProcess().getSettingsList())
            .map(all ->
                all.stream()
                    .collect(
                        Collectors.toMap(
                            ServerProcess.Setting::getKey, ServerProcess.Setting::getValue)))
            .toList();
      }

      @Override
      public List<Plan.Row> conflicts(List<String> lines) {
        return new Definitions(admin, inspector).plan(DefinitionsFile.parse(lines)).conflicts();
      }
    };
  }
}
