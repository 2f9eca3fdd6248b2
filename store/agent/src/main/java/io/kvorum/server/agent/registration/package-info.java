/**
 * The agent's registration. {@link io.kvorum.server.agent.registration.Registrar} connects the
 * application's probes to a {@link io.kvorum.client.registration.Registrant}, and {@link
 * io.kvorum.server.agent.registration.ControlSocket} lets a preStop hook end the registration.
 */
package io.kvorum.server.agent.registration;
