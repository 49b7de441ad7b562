package io.keelmq.broker.serve.admin;

import io.keelmq.broker.SnapshotCopy;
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
  static Set<String> among(List<SnapshotCopy.File> snapshot, List<SnapshotFile> base) {
    Map<String, SnapshotFile> offered = new HashMap<>();
    base.forEach(file -> offered.put(file.getName(), file));
    var found = new HashSet<String>();
    for (SnapshotCopy.File file : snapshot) {
      SnapshotFile earlier = offered.get(file.name());
      if (earlier == null) {
        continue;
      }
      if (file.content().isPresent()) {
        // Replicas differ in the bytes of a segment, and a sidecar fits only its own segment.
        String sidecar = file.name().replace(".seg", ".idx");
        if (hasContent(earlier, file.content().get()) && offered.containsKey(sidecar)) {
          found.add(file.name());
          found.add(sidecar);
        }
      } else if (file.name().endsWith(".sst") && hasBytes(earlier, file)) {
        found.add(file.name());
      }
    }
    return found;
  }

  private static boolean hasContent(SnapshotFile earlier, SnapshotCopy.Content content) {
    return earlier.getSealed()
        && earlier.getLastIndex() == content.lastIndex()
        && earlier.getContentCrc32C() == content.checksum();
  }

  /** The name alone proves nothing: each replica numbers its own files of rows. */
  private static boolean hasBytes(SnapshotFile earlier, SnapshotCopy.File file) {
    return earlier.getBytes() == file.bytes() && earlier.getCrc32C() == file.checksum();
  }
}
