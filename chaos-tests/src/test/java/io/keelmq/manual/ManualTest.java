package io.keelmq.manual;

import static io.keelmq.manual.Page.CHECKOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.local.Distribution;
import io.keelmq.sdk.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The links and tables of the manual, in the checkout and in the tarball. */
class ManualTest {

  private static final Pattern PAGE_NAME = Pattern.compile("\\bdocs/[\\w/-]+\\.md(#[\\w-]+)?");
  private static final Pattern PROGRAM = Pattern.compile("(?<![\\w/.])(bin|scripts)/[\\w-]+");
  private static final Path SCHEMAS = CHECKOUT.resolve("proto/src/main/proto");

  @TempDir Path folder;

  @Test
  void everyLinkHasItsFileAndAnchor() throws IOException {
    assertEquals(List.of(), brokenLinks(CHECKOUT, Page.allIn(CHECKOUT)));
  }

  @Test
  void everyPageIsLinkedFromAnother() throws IOException {
    assertEquals(List.of("README.md"), unlinked(Page.allIn(CHECKOUT)));
  }

  @Test
  void everyColumnHasAName() throws IOException {
    assertEquals(List.of(), unnamedColumns(Page.allIn(CHECKOUT)));
  }

  /** Help texts, errors and comments send their readers to the manual. */
  @Test
  void pagesThatProgramsAndSettingsNameExist() throws IOException {
    var broken = new ArrayList<String>();
    for (String tree :
        List.of(
            "proto/src/main",
            "broker-group/src/main",
            "nameserver/src/main",
            "client/src/main",
            "chaos-tests/src/main",
            "chaos-tests/junit/src/main",
            "proto/server/src/main",
            "client/tools/src/main",
            "client/cli/src/main",
            "chaos-tests/local/src/main",
            "chaos-tests/bench/src/main",
            "scripts")) {
      for (Path file : files(CHECKOUT.resolve(tree))) {
        if (!file.startsWith("distribution/target")) {
          broken.addAll(brokenMentions(CHECKOUT, CHECKOUT.resolve(tree).resolve(file)));
        }
      }
    }

    assertEquals(List.of(), broken);
  }

  @Test
  void archiveHasTheManualAndTheSchemas() throws Exception {
    unpackArchive();

    List<Page> pages = Page.allIn(folder);
    assertEquals(names(Page.allIn(CHECKOUT)), names(pages));
    assertEquals(List.of(), brokenLinks(folder, pages), "link only to files of the tarball");
    assertEquals(files(SCHEMAS), files(folder.resolve("proto")));
    assertTrue(Files.exists(folder.resolve("docs/examples/spring-boot/pom.xml")));
    assertFalse(Files.exists(folder.resolve("docs/examples/spring-boot/target")));
  }

  @Test
  void archiveNamesItsOwnPrograms() throws Exception {
    unpackArchive();

    Page readme = Page.read(folder.resolve("README.md"));
    assertTrue(readme.text().contains("bin/cluster start"), readme.text());
    assertFalse(readme.text().contains("<!--"), readme.text());
    assertEquals(List.of(), missingPrograms(folder, readme.text().lines()));
    for (Page page : Page.allIn(folder)) {
      if (!page.name().matches("(.*/)?(CONTRIBUTING|architecture|testing|benchmark.*)\\.md")) {
        Stream<String> lines = page.text().lines().filter(line -> !line.contains("checkout"));
        assertEquals(List.of(), missingPrograms(folder, lines), page.name());
      }
    }
  }

  @Test
  void programsSuggestTheFolderFromWhichTheyRun() throws Exception {
    Path inArchive = Distribution.find().home().resolve("bin/cluster");

    assertTrue(complaintOf(inArchive).contains("`bin/cluster start`"));
    assertTrue(
        complaintOf(CHECKOUT.resolve("scripts/cluster")).contains("`scripts/cluster start`"));
  }

  @Test
  void detectsAMissingProgram() throws IOException {
    write("bin/dev", "");

    assertEquals(
        List.of("scripts/dev", "bin/chaos"),
        missingPrograms(folder, Stream.of("`bin/dev`, `scripts/dev`", "$ bin/chaos /usr/bin/env")));
  }

  @Test
  void detectsBrokenLinks() throws IOException {
    Page target =
        write(
            "docs/b.md",
            """
            # Timer, `tx` (new)
            ## Twice
            ## Twice
            ```
            # In code
            ```
            """);
    Page source =
        write(
            "a.md",
            """
            # Top
            [a](docs/b.md#timer-tx-new) [b](docs/b.md#twice-1) [c](#top) [d](docs) [`e`](https://a.test/e)
            `[in code](none.md)`
            [f](docs/b.md#twice-2) [g](docs/b.md#in-code) [`h`](#twice) ![i](i.svg) [j
            j](b.md) [k](..) <img src="l.png">

            [m]: m.md
            """);

    assertEquals(
        Stream.of(
                "docs/b.md#twice-2",
                "docs/b.md#in-code",
                "#twice",
                "i.svg",
                "b.md",
                "..",
                "l.png",
                "m.md")
            .map(link -> "a.md: " + link)
            .toList(),
        brokenLinks(folder, List.of(source, target)));
  }

  @Test
  void detectsAPageThatOnlyLinksToItself() throws IOException {
    Page first = write("a.md", "[b](b.md#top) [a](a.md)");
    Page second = write("b.md", "# Top");

    assertEquals(List.of("a.md"), unlinked(List.of(first, second)));
  }

  @Test
  void detectsAColumnWithoutAName() throws IOException {
    Page page = write("a.md", "| a | b |\n|---|---|\n| c | |\n\n| d | |\n|---|---|\n");

    assertEquals(List.of("a.md: | d | |"), unnamedColumns(List.of(page)));
  }

  @Test
  void detectsAHelpTextThatNamesAMissingSection() throws IOException {
    write("docs/a.md", "# Top");
    Path program = write("Help.java", "\"see docs/a.md#top, docs/a.md#end.\"").file();

    assertEquals(List.of("Help.java: docs/a.md#end"), brokenMentions(folder, program));
  }

  private void unpackArchive() throws Exception {
    try (var archives = Files.newDirectoryStream(Path.of("target"), "keelmq-*.tar.gz")) {
      String archive = archives.iterator().next().toAbsolutePath().toString();
      Processes.run(
          folder,
          Map.of(),
          folder.resolve("tar.log"),
          Duration.ofMinutes(3),
          List.of("tar", "xzf", archive, "--strip-components=1", "--exclude=*.jar"));
    }
  }

  /** What the program says about a folder without a cluster. */
  private String complaintOf(Path cluster) throws Exception {
    Path log = folder.resolve("cluster.log");
    List<String> command = List.of(cluster.toString(), "status", "--dir", folder.toString());
    Processes.builder(folder, Map.of(), log, command)
        .redirectErrorStream(true)
        .redirectOutput(log.toFile())
        .start()
        .waitFor();
    return Files.readString(log);
  }

  private static List<String> missingPrograms(Path root, Stream<String> lines) {
    return lines
        .flatMap(line -> PROGRAM.matcher(line).results())
        .map(name -> name.group())
        .filter(name -> !Files.isRegularFile(root.resolve(name)))
        .toList();
  }

  private Page write(String name, String text) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    return Page.read(Files.writeString(file, text));
  }

  private static List<String> brokenLinks(Path root, List<Page> pages) {
    var broken = new ArrayList<String>();
    for (Page page : pages) {
      for (String link : page.relativeLinks()) {
        if (!exists(root, target(page.file(), link), link)) {
          broken.add(page.name() + ": " + link);
        }
      }
    }
    return broken;
  }

  private static List<String> brokenMentions(Path root, Path file) throws IOException {
    // Some of the files are pictures. The names of pages are ASCII.
    return PAGE_NAME
        .matcher(Files.readString(file, ISO_8859_1))
        .results()
        .map(name -> name.group())
        .filter(name -> !exists(root, target(root.resolve("README.md"), name), name))
        .map(name -> file.getFileName() + ": " + name)
        .toList();
  }

  private static List<String> unlinked(List<Page> pages) {
    Set<Path> linked = new HashSet<>();
    for (Page page : pages) {
      page.relativeLinks().stream()
          .map(link -> target(page.file(), link))
          .filter(target -> !target.equals(page.file()))
          .forEach(linked::add);
    }
    return names(pages.stream().filter(page -> !linked.contains(page.file())).toList());
  }

  private static List<String> unnamedColumns(List<Page> pages) {
    return pages.stream()
        .flatMap(page ->
            page.tableHeaders().stream()
                .filter(header -> header.matches(".*\\| *\\|.*"))
                .map(header -> page.name() + ": " + header))
        .toList();
  }

  private static Path target(Path page, String link) {
    String file = link.replaceFirst("#.*", "");
    return file.isEmpty() ? page : page.resolveSibling(file).normalize();
  }

  private static boolean exists(Path root, Path target, String link) {
    if (!target.startsWith(root) || !Files.exists(target)) {
      return false;
    }
    int hash = link.indexOf('#');
    return hash < 0 || Page.read(target).anchors().contains(link.substring(hash + 1));
  }

  private static List<String> names(List<Page> pages) {
    return pages.stream().map(Page::name).toList();
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(Files::isRegularFile).map(root::relativize).sorted().toList();
    }
  }
}
