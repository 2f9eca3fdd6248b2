/**
 * Registers service instances, and lists, drains and reweights them.
 *
 * <ul>
 *   <li>{@link io.kvorum.client.registration.Registrant} keeps one key in the store. The agent and
 *       the Java library both use it.
 *   <li>{@link io.kvorum.client.registration.InstanceAdmin} overrides an instance's registration.
 *   <li>{@link io.kvorum.client.registration.InstancePage} lists instances.
 * </ul>
 */
package io.kvorum.client.registration;
