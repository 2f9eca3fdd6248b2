package io.kvorum.server.gateway;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;

/** The requests of one call, read one at a time. */
interface Requests {
  /** The next request; null when there is none now. Throws a {@code StatusRuntimeException} if there is no heap to parse it. */
  Message next();

  /** Whether there will be no more, once {@link #next} has answered null. */
  boolean over();

  /** Parses one request, within the heap that its client may take. */
  interface Parser {
    Message parse(String json) throws InvalidProtocolBufferException;
  }

  /** This one alone. */
  static Requests one(Message message) {
    return new Requests() {
      private Message ready = message;

      @Override
      public Message next() {
        Message only = ready;
        ready = null;
        return only;
      }

      @Override
      public boolean over() {
        return true;
      }
    };
  }

  /** Those in one text. The first that cannot be read ends them, as in etcd. */
  final class Written implements Requests {
    private static final System.Logger LOG = System.getLogger(Requests.class.getName());

    private final JsonValues values;
    private final Parser parser;
    private boolean failed;

    Written(JsonValues values, Parser parser) {
      this.values = values;
      this.parser = parser;
    }

    @Override
    public Message next() {
      if (failed || !values.hasNext()) {
        return null;
      }
      try {
        return parser.parse(values.next());
      } catch (InvalidProtocolBufferException wrong) {
        LOG.log(System.Logger.Level.DEBUG, "cannot parse a request of a JSON gateway stream", wrong);
        failed = true;
        return null;
      }
    }

    boolean failed() {
      return failed;
    }

    @Override
    public boolean over() {
      return true;
    }
  }
}
