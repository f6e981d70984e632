import java.nio.charset.Charset;

/** Prints a line for each named charset: the bytes of every UTF-16 code unit as a big-endian number. */
public class CharsetCodes {
  public static void main(String[] names) {
    for (String name : names) {
      Charset charset = Charset.forName(name);
      StringBuilder line = new StringBuilder();
      for (int unit = 0; unit <= 0xffff; unit++) {
        byte[] bytes = String.valueOf((char) unit).getBytes(charset);
        long code = 0;
        for (byte each : bytes) code = code << 8 | each & 0xff;
        line.append(code).append(' ');
      }
      System.out.println(line);
    }
  }
}
