import org.ashlar.client.Store;
import org.ashlar.client.Values;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

@EnableAutoConfiguration
public class Main {
    public static void main(String[] arguments) {
        try (var context = SpringApplication.run(Main.class)) {
            context.getBean(Store.class).table("playground", Values.text()).withLatest().put("spring", "tea");
        }
    }
}
