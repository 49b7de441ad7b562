package io.keelmq.broker.serve.rpc;

import io.keelmq.broker.state.model.FilterText;
import io.keelmq.v1.StoredFilters;
import java.util.List;

/** Translates the filters of a consumer group's members for calls between brokers. Stateless. */
public final class FilterLists {

  private FilterLists() {}

  public static StoredFilters encode(List<FilterText> filters) {
    var list = StoredFilters.newBuilder();
    for (FilterText each : filters) {
      list.addFiltersBuilder()
          .setSql(each.kind() == FilterText.Kind.SQL)
          .setExpression(each.expression());
    }
    return list.build();
  }

  public static List<FilterText> decode(StoredFilters list) {
    return list.getFiltersList().stream()
        .map(each ->
            new FilterText(
                each.getSql() ? FilterText.Kind.SQL : FilterText.Kind.TAG, each.getExpression()))
        .toList();
  }
}
