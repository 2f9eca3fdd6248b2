package io.kvorum.server.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Prints rows in aligned columns. */
final class Table {
  private final List<List<String>> rows = new ArrayList<>();
  private final int numberColumns;

  /**
   * Creates a table.
   *
   * @param numberColumns how many of the first columns are aligned to the right
   */
  Table(int numberColumns, List<String> headings) {
    this.numberColumns = numberColumns;
    rows.add(headings);
  }

  void add(List<String> row) {
    rows.add(row);
  }

  void print(Printer printer) throws IOException {
    int[] widths = new int[rows.getFirst().size()];
    for (List<String> row : rows) {
      for (int i = 0; i < row.size(); i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < row.size(); i++) {
        String padding =
            i == row.size() - 1 && i >= numberColumns
                ? ""
                : " ".repeat(widths[i] - row.get(i).length());
        line.append(i < numberColumns ? padding + row.get(i) : row.get(i) + padding).append("  ");
      }
      printer.line(line.toString().stripTrailing());
    }
  }
}
