package io.keelmq.broker.serve.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.filter.FilterSyntaxException;
import io.keelmq.broker.serve.filter.SqlFilter;
import io.keelmq.fuzz.Fuzz;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The filter expressions of consumers. */
class FilterFuzzTest {

  private static final String EXPRESSION =
      "(a BETWEEN -1.5 AND 2e3 OR b NOT IN ('x', 'it''s', 7)) AND NOT c IS NULL";

  @Test
  void compilesOrRefusesSql() {
    Fuzz.of(EXPRESSION, "TAGS = 'x' or a >= .5 and c <> TRUE", "b NOT STARTSWITH 'x' AND c")
        .refusing(FilterSyntaxException.class)
        .inputs(3_000)
        .text(sql -> {
          var filter = SqlFilter.compile(sql);
          return List.of(filter.matches("x", Map.of("a", "1", "b", "x", "c", "true")));
        });
  }

  @Test
  void comparesAnyProperty() throws FilterSyntaxException {
    var filter = SqlFilter.compile(EXPRESSION);

    Fuzz.of("1", "-1.25", "1.5e2").text(value -> filter.matches("", Map.of("a", value, "c", "")));
  }

  @Test
  void storesTagsAsATextThatMeansTheSame() {
    Fuzz.of("*", "a", "a || b||größe", "*||")
        .text(tags -> {
          if (TagFilter.check(tags).isPresent()) {
            return false;
          }
          var stored = TagFilter.of(tags).text().orElseThrow();
          assertEquals(Optional.of(stored), TagFilter.of(stored.expression()).text());
          return stored;
        });
  }
}
