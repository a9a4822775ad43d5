package org.ashlar.tests;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.ashlar.client.Ashlar;
import org.ashlar.client.Table;

/** The Java side of bench.py. For each line of input, it makes that number of gets and then prints a line. */
public final class Gets {
    private Gets() {}

    /** Runs until the end of its input. */
    public static void main(String[] arguments) throws IOException {
        Table<byte[]> table = Ashlar.connect().table("playground");
        table.put("bench", new byte[1000]);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null;) {
            long bytes = 0;
            for (int left = Integer.parseInt(line); left > 0; left--) {
                bytes += table.get("bench").value().length;
            }
            System.out.println(bytes);
        }
    }
}
