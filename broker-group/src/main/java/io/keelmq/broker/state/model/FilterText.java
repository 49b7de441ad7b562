package io.keelmq.broker.state.model;

import io.keelmq.v1.log.UpdateFilters;
import java.util.List;

/**
 * The text of a filter, as the consumer wrote it. Consumers with the same text have the same
 * filter. Immutable.
 */
public record FilterText(Kind kind, String expression) {

  /** The codes are stored and never change. */
  public enum Kind {
    /** Tags, separated by {@code ||}. {@code *} matches every message. */
    TAG(1),
    /** SQL92 over tag and properties. */
    SQL(2);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    public int code() {
      return code;
    }

    /**
     * @throws IllegalArgumentException if no kind has the code
     */
    public static Kind ofCode(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IllegalArgumentException("filter kind " + code + ": expected 1 or 2");
    }
  }

  /**
   * @throws IllegalArgumentException if the kind of a filter is unknown
   */
  public static List<FilterText> allOf(List<UpdateFilters.Filter> filters) {
    return filters.stream()
        .map(filter -> new FilterText(Kind.ofCode(filter.getKindValue()), filter.getExpression()))
        .toList();
  }

  public UpdateFilters.Filter toProto() {
    return UpdateFilters.Filter.newBuilder()
        .setKindValue(kind.code())
        .setExpression(expression)
        .build();
  }
}
