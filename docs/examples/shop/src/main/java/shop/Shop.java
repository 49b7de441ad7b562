package shop;

import java.util.Scanner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Runs the consumers of its profile, and takes the customers' actions from standard input. */
@SpringBootApplication
public class Shop {
  public static void main(String[] args) throws InterruptedException {
    var spring = SpringApplication.run(Shop.class, args);
    if (spring.getEnvironment().matchesProfiles("canary")) {
      System.out.println("the canary runs");
      return;
    }
    Checkout checkout = spring.getBean(Checkout.class);
    System.out.println("the shop is open");
    var input = new Scanner(System.in);
    while (input.hasNext()) {
      switch (input.next()) {
        case "order" -> checkout.order(input.next());
        case "extend" -> checkout.extend(input.next());
        case "pay" -> checkout.pay(input.next());
        case "rush" -> {
          for (int count = input.nextInt(), i = 1; i <= count; i++) {
            checkout.pay("R-" + i);
          }
        }
        default -> System.out.println("type order ID, extend ID, pay ID or rush COUNT");
      }
    }
  }
}
