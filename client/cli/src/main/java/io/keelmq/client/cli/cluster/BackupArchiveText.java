package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.MessageWriter;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.doctor.LossText;
import io.keelmq.common.BackupArchive;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.Needs;
import io.keelmq.common.BackupObjects.Report;
import io.keelmq.common.Json;
import io.keelmq.common.Sizes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes what a backup has in the archive, for people and for programs. Stateless. */
final class BackupArchiveText {

  private BackupArchiveText() {}

  /** For how long the store keeps the objects that a backup needs. */
  static String date(BackupManifest manifest, Instant now) {
    return wholeUntil(manifest)
        .map(until ->
            (until.isAfter(now) ? "are kept until " : "were kept only until ")
                + Converters.describe(until))
        .orElse("are not kept for this backup");
  }

  static Optional<Instant> wholeUntil(BackupManifest manifest) {
    return manifest.archive().flatMap(BackupArchive::wholeUntil);
  }

  /** How much is only in the archive, and for how long. */
  static String summary(BackupManifest manifest, Needs needs, Instant now) {
    String amount = "%d objects with %s".formatted(needs.objects(), Sizes.text(needs.bytes()));
    if (manifest.containsObjects()) {
      return "%d messages are in %s, which the backup contains".formatted(needs.messages(), amount);
    }
    return "%d messages are only in the archive%s, in %s, which %s"
        .formatted(
            needs.messages(),
            url(manifest).map(url -> " " + Table.printable(url)).orElse(""),
            amount,
            date(manifest, now));
  }

  static List<String> lines(Report report, Instant now) {
    var lines = new ArrayList<String>();
    if (report.needs().objects() == 0) {
      return lines;
    }
    lines.add(summary(report.manifest(), report.needs(), now));
    report.problems().forEach(problem -> lines.add(Table.printable(problem)));
    report.storeFailure().ifPresent(failure -> lines.add(Table.printable(failure)));
    if (!report.isWhole()) {
      lines.add(loss(report) + ":");
      LossText.lines(report.loss()).forEach(line -> lines.add("  " + line));
    } else if (!report.problems().isEmpty()) {
      lines.add(
          "the store still has all their messages, and a restored cluster repairs these objects");
    }
    if (report.unreadBytes() > 0) {
      lines.add(
          "of objects with %s, only the sizes and indexes were read; `keelmq backup verify` without --quick reads their messages"
              .formatted(Sizes.text(report.unreadBytes())));
    }
    return lines;
  }

  static String loss(Report report) {
    return report.loss().getMessages()
        + (report.storeFailure().isPresent()
            ? " messages cannot be reached"
            : " messages are lost");
  }

  static Json json(BackupManifest manifest, Needs needs) {
    return new Json()
        .put("url", url(manifest))
        .put("messages", needs.messages())
        .put("objects", needs.objects())
        .put("bytes", needs.bytes())
        .put("inherited_objects", needs.inheritedObjects())
        .put("contained", manifest.containsObjects())
        .put("kept_until", wholeUntil(manifest).map(MessageWriter::time));
  }

  static Json json(Report report) {
    return json(report.manifest(), report.needs())
        .put("unread_bytes", report.unreadBytes())
        .put("store_failure", report.storeFailure())
        .putTexts("problems", report.problems())
        .put("missing_messages", report.loss().getMessages())
        .putObjects("missing", report.loss().getRangesList(), LossText::json);
  }

  private static Optional<String> url(BackupManifest manifest) {
    return manifest.archive().map(archive -> archive.location().get(BackupArchive.URL));
  }
}
