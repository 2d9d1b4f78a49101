/**
 * Runs each subscription in exactly one of your processes. Start at {@link
 * io.github.coordsvc.client.Coordsvc}.
 *
 * <p>Warnings go to the {@link java.lang.System.Logger} with this package's name.
 */
package io.github.coordsvc.client;
