/** The Java client for Ashlar, a distributed key-value store. Start with {@link org.ashlar.client.Ashlar}. */
package org.ashlar.client;
