//! The scenarios of ../README.md with the Rust SDK, which has a producer and a simple consumer.

use std::collections::HashMap;
use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{ensure, Result};
use rocketmq::conf::{ClientOption, ProducerOption, SimpleConsumerOption};
use rocketmq::model::common::{FilterExpression, FilterType};
use rocketmq::model::message::{MessageBuilder, MessageView};
use rocketmq::model::transaction::{Transaction, TransactionResolution};
use rocketmq::{Producer, SimpleConsumer};

const PATIENCE: Duration = Duration::from_secs(60);
/// The SDK's default of three seconds is too short for a busy machine.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// The SDK also takes it for the deadline of a poll, of which more than five seconds must be left.
const POLL: Duration = Duration::from_secs(8);

/// The clients of one scenario. Its topic and its group have the same name.
struct Scenario {
    options: ClientOption,
    topic: String,
}

impl Scenario {
    fn producer_options(&self) -> ProducerOption {
        let mut options = ProducerOption::default();
        options.set_topics(vec![&self.topic]);
        options
    }

    async fn producer(&self) -> Result<Producer> {
        let mut producer = Producer::new(self.producer_options(), self.options.clone())?;
        producer.start().await?;
        Ok(producer)
    }

    fn message(&self, body: &str) -> MessageBuilder {
        MessageBuilder::builder()
            .set_topic(&self.topic)
            .set_body(body.into())
    }

    /// Receives and acknowledges this number of messages. A last poll shows that there are no more.
    async fn receive(&self, count: usize, filter: FilterExpression) -> Result<Vec<MessageView>> {
        let mut options = SimpleConsumerOption::default();
        options.set_consumer_group(&self.topic);
        options.set_topics(vec![&self.topic]);
        let mut consumer = SimpleConsumer::new(options, self.options.clone())?;
        consumer.start().await?;
        let began = Instant::now();
        let mut got = Vec::new();
        while got.len() < count {
            ensure!(began.elapsed() < PATIENCE, "got {} of {count}", got.len());
            for view in consumer.receive(&self.topic, &filter).await? {
                let due = view.delivery_timestamp().unwrap_or(0);
                ensure!(now_seconds()? >= due, "delivered too early");
                consumer.ack(&view).await?;
                got.push(view);
            }
        }
        got.extend(consumer.receive(&self.topic, &filter).await?);
        ensure!(got.len() == count, "expected {count}: {:?}", texts(&got));
        consumer.shutdown().await?;
        Ok(got)
    }
}

fn all() -> FilterExpression {
    FilterExpression::new(FilterType::Tag, "*")
}

fn text(view: &MessageView) -> String {
    String::from_utf8_lossy(view.body()).into_owned()
}

fn texts(views: &[MessageView]) -> Vec<String> {
    views.iter().map(text).collect()
}

fn check_same(mut found: Vec<String>, expected: &[impl AsRef<str>]) -> Result<()> {
    let mut expected: Vec<&str> = expected.iter().map(AsRef::as_ref).collect();
    found.sort();
    expected.sort();
    ensure!(found == expected, "expected {expected:?}, found {found:?}");
    Ok(())
}

fn now_seconds() -> Result<i64> {
    let seconds = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
    Ok(seconds.try_into()?)
}

async fn normal(scenario: Scenario) -> Result<()> {
    let producer = scenario.producer().await?;
    let mut sent = Vec::new();
    for i in 0..20 {
        let message = scenario
            .message(&format!("normal {i}"))
            .set_tag("t")
            .set_keys(vec![format!("k{i}")])
            .set_properties(HashMap::from([("i", i.to_string())]));
        let receipt = producer.send(message.build()?).await?;
        sent.push(receipt.message_id().to_string());
    }
    let got = scenario.receive(sent.len(), all()).await?;
    for view in &got {
        let i = &view.properties()["i"];
        let intact = text(view) == format!("normal {i}")
            && view.tag() == Some("t")
            && view.keys() == [format!("k{i}")];
        ensure!(intact && view.delivery_attempt() == 1, "{view:?}");
    }
    let ids = got.iter().map(|view| view.message_id().to_string());
    check_same(ids.collect(), &sent)
}

async fn fifo(scenario: Scenario) -> Result<()> {
    let producer = scenario.producer().await?;
    let groups = ["a", "b", "c"];
    for i in 0..10 {
        for group in groups {
            let message = scenario.message(&i.to_string()).set_message_group(group);
            producer.send(message.build()?).await?;
        }
    }
    let got = scenario.receive(30, all()).await?;
    for group in groups {
        let its = got
            .iter()
            .filter(|view| view.message_group() == Some(group));
        let order: String = its.map(text).collect();
        ensure!(order == "0123456789", "order of {group}: {order}");
    }
    Ok(())
}

/// The SDK cannot recall a message.
async fn delay(scenario: Scenario) -> Result<()> {
    let due = now_seconds()? + 10;
    let message = scenario.message("kept").set_delivery_timestamp(due);
    scenario.producer().await?.send(message.build()?).await?;
    let got = scenario.receive(1, all()).await?;
    ensure!(got[0].delivery_timestamp() == Some(due), "{got:?}");
    check_same(texts(&got), &["kept"])
}

async fn transaction(scenario: Scenario) -> Result<()> {
    let asked = Arc::new(Mutex::new(Vec::new()));
    let checks = asked.clone();
    let mut producer = Producer::new_transaction_producer(
        scenario.producer_options(),
        scenario.options.clone(),
        Box::new(move |_, view| {
            checks.lock().unwrap().push(text(&view));
            TransactionResolution::COMMIT
        }),
    )?;
    producer.start().await?;
    for body in ["committed", "rolled back", "undecided"] {
        let half = scenario.message(body).enable_transaction().build()?;
        let open = producer.send_transaction_message(half).await?;
        match body {
            "committed" => open.commit().await?,
            "rolled back" => open.rollback().await?,
            _ => {}
        }
    }
    let got = scenario.receive(2, all()).await?;
    check_same(texts(&got), &["committed", "undecided"])?;
    let mut asked = asked.lock().unwrap().clone();
    asked.dedup();
    check_same(asked, &["undecided"])
}

/// Sends a1 b2 c3 a4: the tag and the number of each message.
async fn filtered(scenario: Scenario, filter: FilterExpression, expected: &[&str]) -> Result<()> {
    let producer = scenario.producer().await?;
    for body in ["a1", "b2", "c3", "a4"] {
        let (tag, number) = body.split_at(1);
        let message = scenario
            .message(body)
            .set_tag(tag)
            .set_properties(HashMap::from([("n", number)]));
        producer.send(message.build()?).await?;
    }
    let got = scenario.receive(expected.len(), filter).await?;
    check_same(texts(&got), expected)
}

async fn tag(scenario: Scenario) -> Result<()> {
    let filter = FilterExpression::new(FilterType::Tag, "a || b");
    filtered(scenario, filter, &["a1", "b2", "a4"]).await
}

async fn sql(scenario: Scenario) -> Result<()> {
    let condition = "(TAGS = 'a' AND n > 1) OR n BETWEEN 2.5 AND 9";
    let filter = FilterExpression::new(FilterType::Sql, condition);
    filtered(scenario, filter, &["c3", "a4"]).await
}

async fn report<F: Future<Output = Result<()>>>(name: &str, steps: impl FnOnce(Scenario) -> F) {
    let arguments: Vec<String> = std::env::args().collect();
    let mut options = ClientOption::default();
    options.set_access_url(&arguments[1]);
    options.set_timeout(REQUEST_TIMEOUT);
    options.set_long_polling_timeout(POLL);
    let topic = format!("{}-{name}", arguments[2]);
    let began = Instant::now();
    // The SDK logs to the error stream.
    match steps(Scenario { options, topic }).await {
        Ok(()) => println!("PASS {name} {}", began.elapsed().as_millis()),
        Err(e) => println!("FAIL {name} {}", format!("{e:#}").replace('\n', " ")),
    }
}

#[tokio::main]
async fn main() {
    tokio::join!(
        report("normal", normal),
        report("fifo", fifo),
        report("delay", delay),
        report("transaction", transaction),
        report("tag", tag),
        report("sql", sql),
    );
}
