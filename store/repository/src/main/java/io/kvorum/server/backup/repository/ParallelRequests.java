package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs independent requests with as many threads as the store allows. */
final class ParallelRequests {
  @FunctionalInterface
  interface Request<T> {
    void run(T item) throws IOException;
  }

  private ParallelRequests() {}

  /** Ends at the first failure. The store's own timeouts bound the wait. */
  static <T> void forEach(ObjectStore store, Collection<T> items, Request<T> request)
      throws IOException {
    forEach(store, store.parallelRequests(), items, request);
  }

  /** No request runs any more when this returns, also after a failure. */
  static <T> void forEach(
      ObjectStore store, int threadsMax, Collection<T> items, Request<T> request)
      throws IOException {
    int threads = Math.min(threadsMax, items.size());
    if (threads <= 1) {
      for (T item : items) {
        request.run(item);
      }
      return;
    }
    ExecutorService pool =
        Executors.newFixedThreadPool(
            threads, Thread.ofPlatform().daemon().name("storage-", 0).factory());
    try {
      List<Future<T>> results = new ArrayList<>();
      for (T item : items) {
        results.add(
            pool.submit(() -> {
              request.run(item);
              return item;
            }));
      }
      for (Future<T> result : results) {
        result.get();
      }
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new IOException(failed.getCause());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for " + store.uri(""));
    } finally {
      pool.shutdownNow();
      pool.close();
    }
  }
}
