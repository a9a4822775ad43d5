/** Spring Boot auto-configuration for Ashlar, with a session repository, a cache manager, a ShedLock provider and a health indicator. */
package org.ashlar.spring;
