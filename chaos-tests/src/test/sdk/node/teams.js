'use strict';
// Uses a team's own topic, and tries that of another team. See ../README.md.

const { Producer, SimpleConsumer } = require('rocketmq-client-nodejs');

const [ endpoints, team, secret, other ] = process.argv.slice(2);
// The SDK's default of three seconds is too short for a busy machine.
const requestTimeout = 15_000;
const sessionCredentials = { accessKey: team, accessSecret: secret };
const common = { endpoints, namespace: '', sessionCredentials, requestTimeout };
const PATIENCE_MS = 40_000;

async function send(topic) {
  const producer = new Producer({ ...common, topics: [ `${team}-t` ] });
  await producer.startup();
  await producer.send({ topic, body: Buffer.from('1') });
}

async function receive(consumerGroup, topic) {
  const subscriptions = new Map([[ topic, '*' ]]);
  const consumer = new SimpleConsumer({ ...common, consumerGroup, subscriptions, awaitDuration: 10_000 });
  await consumer.startup();
  for (let polls = 0; polls < 3; polls++) {
    for (const message of await consumer.receive(1, 30_000)) {
      await consumer.ack(message);
      return;
    }
  }
  throw new Error('nothing came');
}

async function run(name, step) {
  const timeout = new Promise(resolve => setTimeout(resolve, PATIENCE_MS, 'FAILED the SDK does not come up'));
  const outcome = step().then(() => 'OK', error => `FAILED ${error} ${error.cause ?? ''}`.replaceAll('\n', ' '));
  console.log(`${name} ${await Promise.race([ outcome, timeout ])}`);
}

async function main() {
  await run('send-own', () => send(`${team}-t`));
  await run('receive-own', () => receive(`${team}-g`, `${team}-t`));
  await run('send-other', () => send(`${other}-t`));
  await run('receive-other', () => receive(`${team}-g`, `${other}-t`));
  await run('other-group', () => receive(`${other}-g`, `${team}-t`));
}

main().then(() => process.exit(0));
