import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own clients. Answers each line `COMMAND TOPIC [RECORD...]` with `ok [RECORD...]` or `error REASON`. */
public final class KafkaDriver {
  private static final int PARTITIONS = 2;
  private static final short REPLICAS = 2;
  private static final Duration READ_DEADLINE = Duration.ofSeconds(120);

  private final Admin admin;
  private final KafkaProducer<String, String> producer;
  private final KafkaConsumer<String, String> consumer;

  private KafkaDriver(String brokers) {
    Map<String, Object> config = Map.of("bootstrap.servers", brokers);
    admin = Admin.create(config);
    // The defaults are acks=all and idempotence, so a retry does not duplicate a record.
    // With several requests in flight, the first batch for a new partition can be rejected for ever (KAFKA-15591).
    Map<String, Object> ordered = Map.of("bootstrap.servers", brokers, "max.in.flight.requests.per.connection", 1);
    producer = new KafkaProducer<>(ordered, new StringSerializer(), new StringSerializer());
    consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }

  public static void main(String[] args) throws Exception {
    var driver = new KafkaDriver(args[0]);
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      try {
        System.out.println("ok " + String.join(" ", driver.run(List.of(line.split(" ")))));
      } catch (Exception error) {
        error.printStackTrace();
        System.out.println("error " + error.toString().replace('\n', ' '));
      }
    }
  }

  private List<String> run(List<String> words) throws Exception {
    String topic = words.get(1);
    switch (words.get(0)) {
      case "create" -> admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, REPLICAS))).all().get();
      case "produce" -> produce(topic, words.subList(2, words.size()));
      case "consume" -> {
        return consume(topic);
      }
      default -> throw new IllegalArgumentException("unknown command " + words.get(0));
    }
    return List.of();
  }

  private void produce(String topic, List<String> records) throws Exception {
    var results = new ArrayList<Future<?>>();
    for (String record : records) results.add(producer.send(new ProducerRecord<>(topic, record, record)));
    for (var result : results) result.get();
  }

  private List<String> consume(String topic) throws TimeoutException {
    var partitions = IntStream.range(0, PARTITIONS).mapToObj(index -> new TopicPartition(topic, index)).toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    var ends = consumer.endOffsets(partitions);
    var records = new ArrayList<String>();
    long deadline = System.nanoTime() + READ_DEADLINE.toNanos();
    while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
      if (System.nanoTime() > deadline) throw new TimeoutException("the end of " + topic + " was not reached");
      for (var record : consumer.poll(Duration.ofSeconds(1))) records.add(record.value());
    }
    return records;
  }
}
