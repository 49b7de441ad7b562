package io.keelmq.broker.serve.admin;

import io.keelmq.v1.SnapshotFile;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the files of a snapshot that an incremental backup has in its base. Stateless. */
final class BaseFiles {

  private BaseFiles() {}

  /** The names of the files that need not be sent. */
  static Set<String> among(List<SnapshotFile> snapshot, List<SnapshotFile> base) {
    Map<String, SnapshotFile> offered = new HashMap<>();
    base.forEach(file -> offered.put(file.getName(), file));
    var found = new HashSet<String>();
    for (SnapshotFile file : snapshot) {
      SnapshotFile earlier = offered.get(file.getName());
      if (earlier == null) {
        continue;
      }
      if (file.getSealed()) {
        // Replicas differ in the bytes of a segment, and a sidecar fits only its own segment.
        String sidecar = file.getName().replace(".seg", ".idx");
        if (hasContent(earlier, file) && offered.containsKey(sidecar)) {
          found.add(file.getName());
          found.add(sidecar);
        }
      } else if (file.getName().endsWith(".sst") && hasBytes(earlier, file)) {
        found.add(file.getName());
      }
    }
    return found;
  }

  private static boolean hasContent(SnapshotFile earlier, SnapshotFile file) {
    return earlier.getSealed()
        && earlier.getLastIndex() == file.getLastIndex()
        && earlier.getContentCrc32C() == file.getContentCrc32C();
  }

  /** The name alone proves nothing: each replica numbers its own files of rows. */
  private static boolean hasBytes(SnapshotFile earlier, SnapshotFile file) {
    return earlier.getBytes() == file.getBytes() && earlier.getCrc32C() == file.getCrc32C();
  }
}
