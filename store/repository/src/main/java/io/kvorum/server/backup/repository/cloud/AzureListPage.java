package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.backup.repository.ObjectVersion;
import io.kvorum.server.backup.repository.StoredObject;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * A response of List Blobs.
 *
 * @param nextMarker empty on the last page
 */
record AzureListPage(List<ObjectVersion> blobs, String nextMarker) {
  private static final Set<String> FIELDS =
      Set.of(
          "Name",
          "VersionId",
          "Last-Modified",
          "Content-Length",
          "AccessTier",
          "ResourceType",
          "NextMarker");

  /** Parses a page and removes the prefix from its names. */
  static AzureListPage parse(byte[] xml, String prefix) {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    List<ObjectVersion> blobs = new ArrayList<>();
    Map<String, String> fields = new HashMap<>();
    boolean hasList = false;
    try {
      XMLStreamReader reader = factory.createXMLStreamReader(new ByteArrayInputStream(xml));
      reader.nextTag();
      // Another document must not pass for an empty list, which would make all files garbage.
      reader.require(XMLStreamReader.START_ELEMENT, null, "EnumerationResults");
      while (reader.next() != XMLStreamReader.END_DOCUMENT) {
        hasList |= reader.isStartElement() && reader.getLocalName().equals("Blobs");
        if (reader.isStartElement() && FIELDS.contains(reader.getLocalName())) {
          fields.put(reader.getLocalName(), reader.getElementText());
        } else if (reader.isEndElement() && reader.getLocalName().equals("Blob")) {
          // An account with a hierarchical namespace also lists its directories.
          if (!"directory".equals(fields.get("ResourceType"))) {
            blobs.add(blob(fields, prefix));
          }
          fields.keySet().retainAll(Set.of("NextMarker"));
        }
      }
    } catch (XMLStreamException e) {
      throw new IllegalArgumentException("not a list of blobs", e);
    }
    if (!hasList) {
      throw new IllegalArgumentException("not a list of blobs");
    }
    return new AzureListPage(blobs, fields.getOrDefault("NextMarker", ""));
  }

  private static ObjectVersion blob(Map<String, String> fields, String prefix) {
    return new ObjectVersion(
        new StoredObject(
            fields.get("Name").substring(prefix.length()),
            Long.parseLong(fields.get("Content-Length")),
            AzureStore.time(fields.get("Last-Modified")),
            "Archive".equals(fields.get("AccessTier"))),
        fields.getOrDefault("VersionId", ""));
  }
}
