package io.keelmq.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFileTest {

  private static final List<String> LINES = List.of("anna=größe", "", "# 订单");

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r"})
  void readsTheLineEndsOfAnySystem(String end) throws IOException {
    assertEquals(LINES, read(String.join(end, LINES) + end, StandardCharsets.UTF_8));
  }

  @Test
  void skipsTheByteOrderMark() throws IOException {
    assertEquals(
        LINES, read("\uFEFF" + String.join("\r\n", LINES) + "\r\n", StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
  void refusesUtf16WithAByteOrderMark(String charset) {
    assertEquals(
        "users, line 1: this is not text in UTF-8: save the file as UTF-8",
        refusal("\uFEFFa=1\r\n", Charset.forName(charset)));
  }

  @Test
  void skipsTheByteOrderMarksOfConcatenatedFiles() throws IOException {
    assertEquals(List.of("a=1", "b=2"), read("\uFEFFa=1\n\uFEFFb=2\n", StandardCharsets.UTF_8));
  }

  @Test
  void anEmptyFileHasNoLines() throws IOException {
    assertEquals(List.of(), read("", StandardCharsets.UTF_8));
  }

  @Test
  void theErrorNamesTheLineThatIsNotText() {
    assertEquals(
        "users, line 2: this is not text in UTF-8: save the file as UTF-8",
        refusal("a=1\r\nb=größe\r\n", StandardCharsets.ISO_8859_1));
    assertEquals(
        "users, line 1: this is not text in UTF-8: save the file as UTF-8",
        refusal("a=1\n", StandardCharsets.UTF_16LE));
  }

  @Test
  void saysWhyAFileCannotBeRead() throws IOException {
    assertEquals(
        "users: there is no such file",
        assertThrows(
                ConfigurationException.class,
                () -> TextFile.lines("users", folder.resolve("no"), 100))
            .getMessage());
    assertEquals(
        "users cannot be read: it is a folder",
        assertThrows(ConfigurationException.class, () -> TextFile.lines("users", folder, 100))
            .getMessage());
    assertEquals(
        "users is too large: expected a text file of at most 100 bytes",
        refusal("x".repeat(101), StandardCharsets.UTF_8));
    assertEquals(List.of("x".repeat(100)), read("x".repeat(100), StandardCharsets.UTF_8));
  }

  private String refusal(String text, Charset charset) {
    return assertThrows(ConfigurationException.class, () -> read(text, charset)).getMessage();
  }

  private List<String> read(String text, Charset charset) throws IOException {
    Path file = Files.write(folder.resolve("file"), text.getBytes(charset));
    return TextFile.lines("users", file, 100);
  }
}
