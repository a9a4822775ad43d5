package org.ashlar.spring.tests;

import static org.ashlar.spring.tests.Fixtures.STORE;
import static org.ashlar.spring.tests.Fixtures.randomBytes;
import static org.ashlar.spring.tests.Fixtures.unique;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.ashlar.client.RejectedException;
import org.ashlar.spring.AshlarSessionRepository;
import org.junit.jupiter.api.Test;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.oauth2.client.OAuth2AuthorizedClient;
import org.springframework.security.oauth2.client.authentication.OAuth2AuthenticationToken;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.core.AuthorizationGrantType;
import org.springframework.security.oauth2.core.OAuth2AccessToken;
import org.springframework.security.oauth2.core.OAuth2RefreshToken;
import org.springframework.security.oauth2.core.oidc.OidcIdToken;
import org.springframework.security.oauth2.core.oidc.OidcUserInfo;
import org.springframework.security.oauth2.core.oidc.user.DefaultOidcUser;
import org.springframework.security.oauth2.core.oidc.user.OidcUserAuthority;

/** Stores what Spring Security keeps in a session after an OpenID Connect login, under the default limit of 10 KiB. */
class OpenIdConnectTest {
    private static final int LIMIT = 10 * 1024;

    private final Sessions sessions = Sessions.of(new AshlarSessionRepository(STORE, "sessions", "session-index", unique(), Fixtures.JAVA));

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Returns text with the form and entropy of a JSON Web Token that has a 2,048-bit RSA signature. */
    private static String token(Map<String, Object> claims) {
        return base64(randomBytes(60)) + "." + base64((unique() + claims).getBytes(StandardCharsets.UTF_8)) + "." + base64(randomBytes(256));
    }

    /** Returns the security context and the authorized client, with ID, access and refresh tokens, of a user in this many groups. */
    private static Map<String, Object> login(int groups) {
        Instant now = Instant.now();
        Instant end = now.plus(Fixtures.HOUR);
        Map<String, Object> claims = new HashMap<>(Map.of("sub", "ann", "iss", "https://login.example.com/" + unique(), "aud", List.of(unique()),
                "iat", now, "exp", end, "nonce", base64(randomBytes(32)), "sid", unique(), "name", "Ann Example", "email", "ann@example.com"));
        claims.put("groups", Stream.generate(Fixtures::unique).limit(groups).toList());
        OidcIdToken idToken = new OidcIdToken(token(claims), now, end, claims);
        OidcUserInfo info = new OidcUserInfo(Map.of("sub", "ann", "name", "Ann Example", "email", "ann@example.com"));
        DefaultOidcUser user = new DefaultOidcUser(List.of(new OidcUserAuthority(idToken, info)), idToken, info);
        ClientRegistration registration = ClientRegistration.withRegistrationId("company").clientId(unique()).clientSecret(base64(randomBytes(32)))
                .authorizationGrantType(AuthorizationGrantType.AUTHORIZATION_CODE).scope("openid", "profile", "email")
                .redirectUri("{baseUrl}/login/oauth2/code/{registrationId}").authorizationUri("https://login.example.com/authorize")
                .tokenUri("https://login.example.com/token").jwkSetUri("https://login.example.com/keys").build();
        OAuth2AuthorizedClient client = new OAuth2AuthorizedClient(registration, "ann",
                new OAuth2AccessToken(OAuth2AccessToken.TokenType.BEARER, token(claims), now, end), new OAuth2RefreshToken(base64(randomBytes(600)), now));
        return Map.of("SPRING_SECURITY_CONTEXT", new SecurityContextImpl(new OAuth2AuthenticationToken(user, user.getAuthorities(), "company")),
                "AUTHORIZED_CLIENTS", new HashMap<>(Map.of("company", client)));
    }

    @Test
    void aLoginWithThirtyGroupsFitsBecauseItIsCompressed() throws IOException {
        Map<String, Object> login = login(30);
        int serialized = 0;
        for (Object value : login.values()) {
            serialized += Fixtures.JAVA.serialize(value).length;
        }
        String id = sessions.create(login);
        assertThat(serialized).isGreaterThan(LIMIT);
        assertThat(sessions.repository().findByPrincipalName("ann")).containsOnlyKeys(id);
        assertThat(sessions.attributes(id)).containsEntry("SPRING_SECURITY_CONTEXT", login.get("SPRING_SECURITY_CONTEXT"));
    }

    @Test
    void aLoginWithTwoHundredGroupsIsRejectedWithTheNameOfTheLimit() {
        assertThatThrownBy(() -> sessions.create(login(200))).isInstanceOf(RejectedException.class).hasMessageContaining("limits.entry_bytes");
    }
}
