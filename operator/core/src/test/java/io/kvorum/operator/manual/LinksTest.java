package io.kvorum.operator.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the relative links of all Markdown files in the repository. */
class LinksTest {
  private static final Path ROOT = Path.of("../..");

  /** Generated directories, which may contain third-party Markdown. */
  private static final Set<String> MADE =
      Set.of("target", "bin", "run", "kvorum-data", "node_modules");

  @TempDir Path folder;

  @Test
  void everyLinkLeadsToAFileAndAHeading() throws IOException {
    List<Path> pages = pages();
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      broken.addAll(Links.broken(page));
    }

    assertThat(pages).contains(ROOT.resolve("README.md"), ROOT.resolve("docs/operator/README.md"));
    assertThat(broken).isEmpty();
  }

  @Test
  void everyPageOfTheManualIsInTheSidebarOfTheSite() throws IOException {
    Path docs = ROOT.resolve("docs");
    String sidebar = Files.readString(ROOT.resolve("site/mkdocs.yml"));

    assertThat(pages())
        .filteredOn(page -> page.startsWith(docs))
        .isNotEmpty()
        .filteredOn(page -> !sidebar.contains(" " + docs.relativize(page) + "\n"))
        .as("the pages to add to nav in site/mkdocs.yml")
        .isEmpty();
  }

  @Test
  void eachFieldOfTheReferenceHasAnAnchorThatDependsOnNoOtherField() throws IOException {
    Path reference =
        Files.copy(ROOT.resolve("docs/operator/reference.md"), folder.resolve("reference.md"));
    Path page =
        Files.writeString(
            folder.resolve("page.md"),
            """
            [top](reference.md#kvorumclusterspecreplicas)
            [in a list](reference.md#kvorumclusterspecquotasmaxbytes)
            [in several kinds](reference.md#kvorumbackupspecclusterref)
            """);

    assertThat(Links.broken(page)).isEmpty();
    assertThat(Links.headings(Files.readString(reference)))
        .as("anchors that are numbered by their order")
        .noneMatch(anchor -> anchor.matches(".*-[0-9]+"));
  }

  @Test
  void aLinkThatLeadsNowhereIsFound() throws IOException {
    Files.writeString(
        folder.resolve("other.md"),
        "# `kubectl` & more\n\n## Same\n\n## Same\n\n```sh\n# none\n```\n");
    Path page =
        Files.writeString(
            folder.resolve("page.md"),
            """
            # Here

            [good](other.md#kubectl--more) [good](other.md#same-1) [good](#here)
             [good](https://example.org/x#y)
            `[code](gone.md)`

            ```md
            [code](gone.md)
            ```

            [no file](gone.md), [no heading](other.md#none), [no heading
            here](#there) and [one][below].

            [below]: lost.md
            """);

    assertThat(Links.broken(page))
        .extracting(link -> link.substring(link.indexOf(": ") + 2))
        .containsExactly("gone.md", "other.md#none", "#there", "lost.md");
  }

  private static List<Path> pages() throws IOException {
    List<Path> pages = new ArrayList<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            String name = directory.getFileName().toString();
            boolean skipped =
                !directory.equals(ROOT) && (name.startsWith(".") || MADE.contains(name));
            return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.toString().endsWith(".md")) {
              pages.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return pages;
  }
}
