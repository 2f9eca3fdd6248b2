package io.kvorum.server.backup.repository;

import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.Spliterator;
import java.util.function.Supplier;

/**
 * The entries of a manifest that did not fit into the cache. Only the size and both ends stay in
 * memory, which is all that the search for a chain needs. Each iteration reads the manifest again,
 * and throws {@link java.io.UncheckedIOException} if that fails.
 */
final class UncachedList<T> extends AbstractList<T> {
  private final int size;
  private final T first;
  private final T last;
  private final Supplier<List<T>> reader;

  private UncachedList(List<T> entries, Supplier<List<T>> reader) {
    this.size = entries.size();
    this.first = entries.getFirst();
    this.last = entries.getLast();
    this.reader = reader;
  }

  static <T> List<T> of(List<T> entries, Supplier<List<T>> reader) {
    return entries.size() <= 2 ? entries : new UncachedList<>(entries, reader);
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public T get(int index) {
    if (index == 0) {
      return first;
    }
    return index == size - 1 ? last : reader.get().get(index);
  }

  @Override
  public Iterator<T> iterator() {
    return reader.get().iterator();
  }

  @Override
  public ListIterator<T> listIterator(int index) {
    return reader.get().listIterator(index);
  }

  @Override
  public Spliterator<T> spliterator() {
    return reader.get().spliterator();
  }
}
