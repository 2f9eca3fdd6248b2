package io.kvorum.server.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Prints rows in aligned columns. A very long cell shifts only the rest of its own row. */
public final class Table {
  private static final int WIDTH_MAX = 120;
  private static final int BLOCK_CHARS = 4 << 20;

  /** What a cell costs besides its text. */
  private static final int CELL_CHARS = 32;

  private final List<List<String>> rows = new ArrayList<>();
  private final int numberColumns;
  private final int[] widths;
  private long chars;

  /**
   * Creates a table.
   *
   * @param numberColumns how many of the first columns are aligned to the right
   */
  public Table(int numberColumns, List<String> headings) {
    this.numberColumns = numberColumns;
    this.widths = new int[headings.size()];
    add(headings);
  }

  public void add(List<String> row) {
    rows.add(row);
    for (int i = 0; i < row.size(); i++) {
      int length = row.get(i).length();
      widths[i] = length > WIDTH_MAX ? widths[i] : Math.max(widths[i], length);
      chars += CELL_CHARS + length;
    }
  }

  /** Bounds the memory of a table of any length. Later rows may have wider columns. */
  public void printIfLarge(Printer printer) throws IOException {
    if (chars > BLOCK_CHARS) {
      print(printer);
    }
  }

  /** Prints the rows that have not been printed yet. */
  public void print(Printer printer) throws IOException {
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < row.size(); i++) {
        String padding =
            i == row.size() - 1 && i >= numberColumns
                ? ""
                : " ".repeat(Math.max(0, widths[i] - row.get(i).length()));
        line.append(i < numberColumns ? padding + row.get(i) : row.get(i) + padding).append("  ");
      }
      printer.line(line.toString().stripTrailing());
    }
    rows.clear();
    chars = 0;
  }
}
