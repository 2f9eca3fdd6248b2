package io.kvorum.server.usage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.RangeSize;
import io.kvorum.mvcc.index.DropSink;
import io.kvorum.mvcc.index.IndexBuilder;
import io.kvorum.protocol.v1.UsageNode;
import io.kvorum.protocol.v1.UsageRequest;
import io.kvorum.protocol.v1.UsageRequest.Order;
import io.kvorum.protocol.v1.UsageResponse;
import io.kvorum.server.quota.Sizes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** In these tests, each char of a key is one byte. */
class UsageTreeTest {
  private static final List<KeySpan> ALL = List.of(KeySpan.ALL);
  private static final String LETTERS = "//a/bb\377\377\0";

  private final NavigableMap<String, RangeSize> keys = new TreeMap<>();

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private static ByteString name(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }

  private KeySizes index() {
    IndexBuilder builder = new IndexBuilder(-1, DropSink.NONE);
    keys.forEach((key, size) -> {
      if (size.historyBytes() > 0) {
        builder.add(bytes(key), 2, 0, size.keys() == 0, (int) size.historyBytes());
      }
      if (size.keys() > 0) {
        builder.add(bytes(key), 3, 0, false, (int) size.liveBytes());
      }
    });
    return builder.build().current().sizes();
  }

  private static UsageResponse tree(
      KeySizes index, List<KeySpan> readable, UsageRequest.Builder request) {
    return UsageTree.of(index, readable, UsageQuery.of(request.build())).build();
  }

  private static String text(Random random, int length) {
    StringBuilder text = new StringBuilder();
    random.ints(length, 0, LETTERS.length()).forEach(i -> text.append(LETTERS.charAt(i)));
    return text.toString();
  }

  private void fill(Random random) {
    for (int i = 0; i < 2_000; i++) {
      keys.put(
          text(random, 1 + random.nextInt(9)),
          random.nextInt(5) == 0
              ? new RangeSize(0, 0, 1 + random.nextInt(20))
              : new RangeSize(1, 1 + random.nextInt(300), random.nextInt(3) * 100L));
    }
  }

  @Test
  void theTreeEqualsANaiveGroupingOfTheReadableKeys() {
    long seed = Long.getLong("kvorum.seed", 33);
    Random random = new Random(seed);
    fill(random);
    KeySizes index = index();
    for (int round = 0; round < 60; round++) {
      List<KeySpan> granted = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        granted.add(new KeySpan(bytes(text(random, 3)), bytes(text(random, 3))));
        granted.add(KeySpan.ofPrefix(bytes(text(random, 2))));
      }
      List<KeySpan> allowed = round % 2 == 0 ? ALL : granted;
      String prefix = text(random, random.nextInt(3));
      UsageRequest.Builder request =
          UsageRequest.newBuilder()
              .setPrefix(name(prefix))
              .setDepth(1 + random.nextInt(3))
              .setLimit(1 + random.nextInt(6))
              .setOrderValue(random.nextInt(3))
              .setSeparator(name(round % 5 == 0 ? "\377" : "/"));
      List<String> visible =
          keys.keySet().stream()
              .filter(key -> key.startsWith(prefix))
              .filter(key -> allowed.stream().anyMatch(span -> span.contains(bytes(key))))
              .toList();
      assertThat(tree(index, KeySpan.union(allowed), request).getRoot())
          .as("seed %s, round %s", seed, round)
          .isEqualTo(naive(prefix, visible, request.build(), request.getDepth()));
    }
  }

  private RangeSize sum(List<String> names) {
    return names.stream().map(keys::get).reduce(RangeSize.EMPTY, RangeSize::plus);
  }

  private UsageNode naive(String prefix, List<String> below, UsageRequest request, int depth) {
    UsageNode.Builder node =
        UsageNode.newBuilder().setName(name(prefix)).setUsage(Sizes.message(sum(below)));
    if (depth == 0) {
      return node.build();
    }
    String separator = request.getSeparator().toString(ISO_8859_1);
    NavigableMap<String, List<String>> groups = new TreeMap<>();
    for (String key : below) {
      int at = key.indexOf(separator, prefix.length());
      groups
          .computeIfAbsent(at < 0 ? key : key.substring(0, at + 1), any -> new ArrayList<>())
          .add(key);
    }
    List<List<String>> sorted = new ArrayList<>(groups.values());
    sorted.sort(
        Comparator.comparingLong(group ->
            switch (request.getOrder()) {
              case BYTES -> -sum(group).totalBytes();
              case KEYS -> -sum(group).keys();
              case NAME, UNRECOGNIZED -> 0;
            }));
    List<String> omitted = new ArrayList<>();
    for (List<String> group : sorted) {
      String first = group.getFirst();
      if (node.getChildrenCount() == request.getLimit()) {
        omitted.addAll(group);
        node.setOmittedChildren(node.getOmittedChildren() + 1);
      } else if (first.indexOf(separator, prefix.length()) < 0) {
        node.addChildren(naive(first, group, request, 0).toBuilder().setIsKey(true));
      } else {
        String shared = first;
        while (!shared.endsWith(separator) || !group.getLast().startsWith(shared)) {
          shared = shared.substring(0, shared.length() - 1);
        }
        node.addChildren(naive(shared, group, request, depth - 1));
      }
    }
    return (omitted.isEmpty() ? node : node.setOmitted(Sizes.message(sum(omitted)))).build();
  }

  @Test
  void pagesInNameOrderListEachChildOnce() {
    fill(new Random(1));
    KeySizes index = index();
    UsageRequest.Builder request =
        UsageRequest.newBuilder().setPrefix(name("b/")).setOrder(Order.NAME).setLimit(1_000);
    List<UsageNode> whole = tree(index, ALL, request).getRoot().getChildrenList();
    List<UsageNode> paged = new ArrayList<>();
    request.setLimit(3);
    while (paged.size() < whole.size()) {
      UsageNode page = tree(index, ALL, request).getRoot();
      paged.addAll(page.getChildrenList());
      assertThat(page.getOmittedChildren()).isEqualTo((long) whole.size() - paged.size());
      request.setAfter(page.getChildrenList().getLast().getName());
    }
    assertThat(paged).hasSizeGreaterThan(9).isEqualTo(whole);
  }

  @Test
  void theResponseSaysWhetherPermissionsHidePartOfThePrefix() {
    List<KeySpan> readable = List.of(KeySpan.ofPrefix(bytes("/a/")));
    UsageRequest.Builder request = UsageRequest.newBuilder();
    assertThat(tree(index(), readable, request.setPrefix(name("/a/b"))).getRestricted()).isFalse();
    assertThat(tree(index(), readable, request.setPrefix(name("/a"))).getRestricted()).isTrue();
    assertThat(tree(index(), ALL, request.clearPrefix()).getRestricted()).isFalse();
  }

  @Test
  void theRecordThatMarksARestoreIsNotAKey() {
    keys.put("", new RangeSize(1, 0, 0));
    assertThat(tree(index(), ALL, UsageRequest.newBuilder()).getRoot().getUsage().getKeys())
        .isZero();
  }

  @Test
  void theNumberOfNodesIsLimitedAndUpperLevelsComeFirst() {
    for (int i = 0; i < 12_000; i++) {
      keys.put(i % 100 + "/" + i, new RangeSize(1, 10, 0));
    }
    UsageResponse response =
        tree(index(), ALL, UsageRequest.newBuilder().setDepth(2).setLimit(1_000));
    List<UsageNode> upper = response.getRoot().getChildrenList();
    assertThat(response.getTruncated()).isTrue();
    assertThat(upper)
        .hasSize(100)
        .allMatch(node -> node.getChildrenCount() + node.getOmittedChildren() == 120);
    assertThat(1 + upper.size() + upper.stream().mapToInt(UsageNode::getChildrenCount).sum())
        .isEqualTo(UsageTree.NODES_MAX);
  }

  @Test
  void theBytesOfNamesAreLimited() {
    for (int i = 0; i < 5; i++) {
      keys.put(i + "x".repeat(900_000), new RangeSize(1, 900_010, 0));
    }
    UsageResponse response = tree(index(), ALL, UsageRequest.newBuilder());
    assertThat(response.getTruncated()).isTrue();
    assertThat(response.getSerializedSize()).isLessThan(UsageTree.NAME_BYTES_MAX);
    assertThat(response.getRoot().getOmitted().getKeys()).isEqualTo(3);
  }

  @Test
  void fieldsOutOfRangeAreRefused() {
    for (UsageRequest.Builder request :
        List.of(
            UsageRequest.newBuilder().setDepth(9),
            UsageRequest.newBuilder().setLimit(-1),
            UsageRequest.newBuilder().setLimit(1_001),
            UsageRequest.newBuilder().setOrderValue(7),
            UsageRequest.newBuilder().setSeparator(name("::")),
            UsageRequest.newBuilder().setAfter(name("a")),
            UsageRequest.newBuilder()
                .setOrder(Order.NAME)
                .setPrefix(name("b"))
                .setAfter(name("a")))) {
      assertThatThrownBy(() -> UsageQuery.of(request.build()))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
