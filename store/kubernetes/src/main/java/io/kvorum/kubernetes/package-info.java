/** What the commands and the console know about the objects that kube-apiserver stores. */
package io.kvorum.kubernetes;
