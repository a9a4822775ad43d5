package com.example.shop;

import jakarta.servlet.http.HttpSession;
import java.security.Principal;
import java.util.Collections;
import java.util.List;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The shop's pages. Spring Security adds /login and /logout, and requires a login for all of these. */
@RestController
class ShopController {
    // Each item is a session attribute of its own, so that concurrent requests keep each other's changes.
    private static final String CART = "cart.";

    private final Prices prices;

    ShopController(Prices prices) {
        this.prices = prices;
    }

    @GetMapping(path = "/", produces = MediaType.TEXT_PLAIN_VALUE)
    String greet(Principal user) {
        return "Hello, " + user.getName();
    }

    @GetMapping("/cart")
    List<String> listCart(HttpSession session) {
        return Collections.list(session.getAttributeNames()).stream().filter(name -> name.startsWith(CART))
                .map(name -> name.substring(CART.length())).sorted().toList();
    }

    @PostMapping("/cart/{item}")
    void addToCart(@PathVariable String item, @RequestParam(defaultValue = "1") int quantity, HttpSession session) {
        session.setAttribute(CART + item, quantity);
    }

    @GetMapping("/prices/{item}")
    Prices.Quote price(@PathVariable String item) {
        return prices.quote(item);
    }
}
