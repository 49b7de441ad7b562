package io.keelmq.broker.archive;

import io.keelmq.broker.state.model.BodyAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/** All addresses of an object. It takes about 8 bytes of heap for each. Immutable. */
public final class ObjectIndex {
  private final Footer footer;
  private final List<IndexPage> pages = new ArrayList<>();

  private ObjectIndex(Footer footer) {
    this.footer = footer;
  }

  /** Fetches the footer and the index, and checks their checksums. Blocks. */
  public static ObjectIndex fetch(ObjectStore store, ArchiveObject object) throws ArchiveException {
    var index = new ObjectIndex(Footer.fetch(store, object));
    var scan = new ObjectScan(store, object);
    for (Extent page : index.footer.pages()) {
      index.pages.add(new IndexPage(scan.read(page)));
    }
    return index;
  }

  /** Whether the object has at least this many bytes at the address. */
  public boolean contains(BodyAddress address, int bytes) {
    OptionalInt page = footer.pageOf(address);
    return page.isPresent() && pages.get(page.getAsInt()).chunkOf(address, bytes).isPresent();
  }

  Footer footer() {
    return footer;
  }
}
