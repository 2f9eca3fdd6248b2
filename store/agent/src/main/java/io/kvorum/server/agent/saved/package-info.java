/** The files in {@code --data-dir} from which an agent serves after a restart during an outage. */
package io.kvorum.server.agent.saved;
