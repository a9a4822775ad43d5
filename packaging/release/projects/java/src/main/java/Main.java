import org.ashlar.client.Ashlar;
import org.ashlar.client.Store;
import org.ashlar.client.Values;

public class Main {
    public static void main(String[] arguments) {
        try (Store store = Ashlar.connect()) {
            store.table("playground", Values.text()).withLatest().put("java", "tea");
        }
    }
}
