package io.keelmq.access;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.keelmq.v1.Quota;
import io.keelmq.v1.QuotaOrBuilder;
import java.util.Locale;

/** What a quota limits. Each is a field of {@link Quota}. */
public enum QuotaKind {
  SEND_BYTES,
  SEND_MESSAGES,
  RECEIVE_BYTES,
  RECEIVE_MESSAGES,
  CONNECTIONS,
  STORAGE_BYTES;

  public String fieldName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** 0: no limit. */
  public long of(QuotaOrBuilder quota) {
    return (Long) quota.getField(field());
  }

  public void set(Quota.Builder quota, long limit) {
    quota.setField(field(), limit);
  }

  private FieldDescriptor field() {
    return Quota.getDescriptor().findFieldByName(fieldName());
  }
}
