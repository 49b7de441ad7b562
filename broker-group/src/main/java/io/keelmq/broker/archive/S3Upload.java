package io.keelmq.broker.archive;

import com.google.common.primitives.Bytes;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import software.amazon.awssdk.checksums.DefaultChecksumAlgorithm;
import software.amazon.awssdk.checksums.SdkChecksum;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.utils.BinaryUtils;

/**
 * An object on its way to S3. It has one part in memory. An object that fits into it costs one
 * request, and a larger one is a multipart upload. For one thread.
 */
final class S3Upload implements ObjectStore.Upload {
  /** The least that S3 takes. Some stores need all parts but the last to have the same size. */
  static final int PART_BYTES = 5 << 20;

  static final String CONTENT_TYPE = "application/octet-stream";

  private final S3Calls calls;
  private final UnfinishedUploads unfinished;
  private final String name;
  private final String bucket;
  private final String key;
  private final List<CompletedPart> sent = new ArrayList<>();

  private byte[] part = {};
  private int partBytes;

  /** Empty unless the store has a multipart upload that is not finished. */
  private String uploadId = "";

  S3Upload(S3Calls calls, UnfinishedUploads unfinished, String name) {
    this.calls = calls;
    this.unfinished = unfinished;
    this.name = name;
    this.bucket = calls.bucket().name();
    this.key = calls.bucket().keyOf(name);
  }

  @Override
  public void write(byte[] bytes) throws ArchiveException {
    for (int from = 0; from < bytes.length; ) {
      if (partBytes == PART_BYTES) {
        sendPart();
      }
      int count = Math.min(bytes.length - from, PART_BYTES - partBytes);
      int needed = partBytes + count;
      part = Bytes.ensureCapacity(part, needed, Math.min(needed, PART_BYTES - needed));
      System.arraycopy(bytes, from, part, partBytes, count);
      partBytes = needed;
      from += count;
    }
  }

  @Override
  public void finish() throws ArchiveException {
    if (uploadId.isEmpty()) {
      sendWhole();
      return;
    }
    sendPart();
    calls.call(
        "write",
        name,
        s3 ->
            s3.completeMultipartUpload(complete ->
                complete
                    .bucket(bucket)
                    .key(key)
                    .uploadId(uploadId)
                    .multipartUpload(all -> all.parts(sent))
                    .overrideConfiguration(calls.timeFor((long) sent.size() * PART_BYTES))));
    uploadId = "";
  }

  @Override
  public void close() {
    if (!uploadId.isEmpty()) {
      unfinished.abandon(name, uploadId);
      uploadId = "";
    }
  }

  private void sendWhole() throws ArchiveException {
    calls.call(
        "write",
        name,
        s3 ->
            s3.putObject(
                put ->
                    put.bucket(bucket)
                        .key(key)
                        .contentMD5(md5())
                        .overrideConfiguration(calls.timeFor(partBytes)),
                body()));
  }

  private void sendPart() throws ArchiveException {
    if (uploadId.isEmpty()) {
      uploadId =
          calls.call(
              "write",
              name,
              s3 ->
                  Objects.requireNonNull(
                      s3.createMultipartUpload(
                              create -> create.bucket(bucket).key(key).contentType(CONTENT_TYPE))
                          .uploadId(),
                      "the answer has no upload id"));
    }
    int number = sent.size() + 1;
    String tag =
        calls.call(
            "write",
            name,
            s3 ->
                s3.uploadPart(
                        put ->
                            put.bucket(bucket)
                                .key(key)
                                .uploadId(uploadId)
                                .partNumber(number)
                                .contentMD5(md5())
                                .overrideConfiguration(calls.timeFor(partBytes)),
                        body())
                    .eTag());
    sent.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
    partBytes = 0;
  }

  /** A bucket with Object Lock needs a checksum, and all stores know this one. */
  private String md5() {
    SdkChecksum md5 = SdkChecksum.forAlgorithm(DefaultChecksumAlgorithm.MD5);
    md5.update(part, 0, partBytes);
    return BinaryUtils.toBase64(md5.getChecksumBytes());
  }

  private RequestBody body() {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(part, 0, partBytes), partBytes, CONTENT_TYPE);
  }
}
