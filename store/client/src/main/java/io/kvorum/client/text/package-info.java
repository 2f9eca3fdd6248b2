/** Decoding of text files. All programs share it; it is not meant for applications. */
package io.kvorum.client.text;
