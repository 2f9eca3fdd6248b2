package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.kvorum.server.agent.dns.Message.Question;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Encodes the response to one query, with as many records as fit.
 *
 * <p>The question is copied byte for byte. The names of records are compressed. The target of an
 * SRV record is not, because RFC 2782 forbids it and older Go resolvers reject it, but the target's
 * address record points to it.
 */
final class ResponseWriter {
  /** The largest query that the agent says it accepts in a datagram. */
  static final int OWN_DATAGRAM_BYTES = 1_232;

  private static final int OPT_BYTES = 11;
  private static final int POINTER = 0xc000;
  private static final int POINTER_OFFSET_MAX = 0x3fff;
  private static final int CODE_BITS = 4;

  /** An encoded response. It is truncated if it lacks records other than additional ones. */
  record Response(ByteString bytes, boolean truncated) {}

  private final Message query;
  private final Answer answer;
  private final int room;
  private final ByteString.Output body = ByteString.newOutput();

  /** The positions of the names and suffixes that were written. */
  private final Map<String, Integer> positions = new HashMap<>();

  private final int answers;
  private final int authority;
  private final int additional;
  private boolean full;

  private ResponseWriter(Message query, Answer answer, int bytesMax) {
    this.query = query;
    this.answer = answer;
    this.room = bytesMax - (query.options().isEmpty() ? 0 : OPT_BYTES);
    query.question().ifPresent(this::writeQuestion);
    this.answers = write(answer.answers());
    this.authority = write(answer.authority());
    this.additional = write(answer.additional());
  }

  /**
   * Encodes the first records that fit, so that a client always gets the same ones. It then
   * shuffles them, so that clients which take the first record spread their load.
   *
   * @param tcp whether the response goes over TCP, where it is never marked as truncated: the
   *     client has no better transport to try, and nginx rejects such a response
   * @param recursive whether the agent forwards queries
   */
  static Response write(
      Message query,
      Answer answer,
      int bytesMax,
      boolean tcp,
      boolean recursive,
      RandomGenerator random) {
    ResponseWriter ordered = new ResponseWriter(query, answer, bytesMax);
    boolean truncated =
        ordered.answers < answer.answers().size() || ordered.authority < answer.authority().size();
    ResponseWriter chosen = ordered.answers > 1 ? ordered.shuffled(bytesMax, random) : ordered;
    return new Response(chosen.message(truncated && !tcp, recursive), truncated);
  }

  /** Keeps the order if another one does not fit: a pointer reaches only the first 16 KiB. */
  private ResponseWriter shuffled(int bytesMax, RandomGenerator random) {
    List<Resource> records = new ArrayList<>(answer.answers().subList(0, answers));
    Collections.shuffle(records.subList(answer.isAlias() ? 1 : 0, answers), random);
    Answer same =
        new Answer(
            answer.code(),
            answer.authoritative(),
            records,
            answer.authority().subList(0, authority),
            answer.additional().subList(0, additional));
    ResponseWriter other = new ResponseWriter(query, same, bytesMax);
    return other.full ? this : other;
  }

  private void writeQuestion(Question question) {
    int end = Message.HEADER_BYTES + question.length();
    write(body, query.bytes().substring(Message.HEADER_BYTES, end).toByteArray());
    positions.put(Resource.OF_QUESTION, Message.HEADER_BYTES);
    int position = end - 2 * Short.BYTES - 1;
    String suffix = "";
    for (String label : question.labels().reversed()) {
      if (label.contains(".")) {
        break;
      }
      position -= label.length() + 1;
      suffix = label + "." + suffix;
      positions.putIfAbsent(suffix, position);
    }
  }

  /** Returns how many of the records fit. */
  private int write(List<Resource> records) {
    int written = 0;
    while (!full && written < records.size()) {
      ByteString record = encode(records.get(written));
      full = Message.HEADER_BYTES + body.size() + record.size() > room;
      if (!full) {
        write(body, record.toByteArray());
        written++;
      }
    }
    return written;
  }

  private ByteString encode(Resource record) {
    ByteString.Output out = ByteString.newOutput();
    writeName(out, record.owner(), true);
    writeShort(out, record.type());
    writeShort(out, Resource.CLASS_IN);
    writeShort(out, 0);
    writeShort(out, Resource.TTL_SECONDS);
    boolean hasTarget = !record.target().isEmpty();
    writeShort(out, record.data().size() + (hasTarget ? record.target().length() + 1 : 0));
    write(out, record.data().toByteArray());
    if (hasTarget) {
      writeName(out, record.target(), false);
    }
    return out.toByteString();
  }

  private void writeName(ByteString.Output out, String name, boolean compressed) {
    for (int start = 0; start < name.length(); ) {
      String suffix = name.substring(start);
      Integer earlier = positions.get(suffix);
      if (compressed && earlier != null) {
        writeShort(out, POINTER | earlier);
        return;
      }
      int position = Message.HEADER_BYTES + body.size() + out.size();
      if (earlier == null && position <= POINTER_OFFSET_MAX) {
        positions.put(suffix, position);
      }
      int dot = name.indexOf('.', start);
      out.write(dot - start);
      name.substring(start, dot).chars().forEach(out::write);
      start = dot + 1;
    }
    out.write(0);
  }

  private ByteString message(boolean truncated, boolean recursive) {
    boolean edns = !query.options().isEmpty();
    ByteString.Output out = ByteString.newOutput();
    write(out, query.id().toByteArray());
    writeShort(
        out,
        Message.RESPONSE
            | (query.flags() & (Message.OPCODE | Message.RECURSION_DESIRED))
            | (answer.authoritative() ? Message.AUTHORITATIVE : 0)
            | (truncated ? Message.TRUNCATED : 0)
            | (recursive ? Message.RECURSION_AVAILABLE : 0)
            | (answer.code() & Message.CODE));
    writeShort(out, query.question().isPresent() ? 1 : 0);
    writeShort(out, answers);
    writeShort(out, authority);
    writeShort(out, additional + (edns ? 1 : 0));
    write(out, body.toByteString().toByteArray());
    if (edns) {
      out.write(0);
      writeShort(out, Resource.OPT);
      writeShort(out, OWN_DATAGRAM_BYTES);
      // The TTL holds the upper bits of the response code, and version 0 without flags.
      out.write(answer.code() >> CODE_BITS);
      write(out, new byte[3]);
      writeShort(out, 0);
    }
    return out.toByteString();
  }

  private static void write(ByteString.Output out, byte[] bytes) {
    out.write(bytes, 0, bytes.length);
  }

  private static void writeShort(ByteString.Output out, int value) {
    out.write(value >> Byte.SIZE);
    out.write(value);
  }
}
