/**
 * Who loads a member, and who has to wait. {@link io.kvorum.server.load.LoadInterceptor} counts
 * each call in a {@link io.kvorum.server.load.LoadTable} and passes it through {@link
 * io.kvorum.server.load.Admission}. {@link io.kvorum.server.load.LoadService} reports the counts.
 */
package io.kvorum.server.load;
