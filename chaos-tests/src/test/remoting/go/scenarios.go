// Runs the scenarios of ../README.md with RocketMQ's Go client v2.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
)

const (
	within = 150 * time.Second
	// An attempt has a fixed timeout of 3 s.
	retries = 40
	queues  = 4
	poll    = 200 * time.Millisecond
)

var all = map[string]func(scenario){
	"sync":        syncSend,
	"batch":       batch,
	"orderly":     orderly,
	"delay":       delay,
	"transaction": transaction,
	"retry":       func(s scenario) { failUntilDead(s, false) },
	"forward":     func(s scenario) { failUntilDead(s, true) },
	"tag":         tag,
	"push":        push,
	"broadcast":   broadcast,
	"pull":        pull,
	"outage":      outage,
}

// The name is that of the topic and of the groups. A step that fails panics.
type scenario struct {
	nameServers []string
	title       string
	name        string
	answers     chan bool
}

type inbox chan *primitive.MessageExt

// The client's default: it skips a queue for which it finds no offset.
var atTheEnd = consumer.WithConsumeFromWhere(consumer.ConsumeFromLastOffset)

func main() {
	answers := map[string]chan bool{}
	for _, title := range os.Args[3:] {
		answers[title] = make(chan bool, 1)
	}
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			answers[lines.Text()] <- true
		}
	}()
	var running sync.WaitGroup
	for title := range answers {
		running.Go(func() {
			began := time.Now()
			defer func() {
				if failure := recover(); failure != nil {
					fmt.Println("FAIL", title, strings.Join(strings.Fields(fmt.Sprint(failure)), " "))
				} else {
					fmt.Println("PASS", title, time.Since(began).Milliseconds())
				}
			}()
			all[title](scenario{strings.Split(os.Args[1], ";"), title, os.Args[2] + "-" + title, answers[title]})
		})
	}
	running.Wait()
}

func syncSend(s scenario) {
	// Long enough for the client to compress it.
	body := strings.Repeat("zwei Anker ⚓ ", 1000)
	message := s.message(body).WithTag("paid").WithKeys([]string{"order-1"})
	message.WithProperty("région", "北")
	sent := send(s.producer(), message)
	s.ask("move")

	_, messages := s.listen()
	got := messages.take()
	s.saw("same body and id", string(got.Body) == body, got.MsgId == sent.MsgID)
	s.saw("message", got.Topic, got.GetTags(), strings.Fields(got.GetKeys()), got.GetProperty("région"))
}

func batch(s scenario) {
	sender := s.producer()
	send(sender, s.message("a"), s.message("b"))
	s.ask("move")
	send(sender, s.message("c"), s.message("d"))
	_, got := s.listen()
	s.saw("messages", sorted(got.until("a", "b", "c", "d")))
}

func tag(s scenario) {
	sender := s.orderedProducer()
	for _, tag := range []string{"a", "b", "c"} {
		send(sender, s.message(tag).WithTag(tag).WithShardingKey("0"))
	}
	s.ask("move")
	got := make(inbox, 100)
	s.consume(s.name, consumer.MessageSelector{Type: consumer.TAG, Expression: "a || c"}, got.put)
	s.saw("messages", sorted(got.until("a", "c")))
}

func push(s scenario) {
	restart(s, sorted, consumer.WithConsumerOrder(false))
}

func orderly(s scenario) {
	restart(s, byQueue, consumer.WithConsumerOrder(true))
}

func restart(s scenario, arrange func([]string) []string, kind consumer.Option) {
	sender := s.orderedProducer()
	first, got := s.listen(kind)
	s.saw("running", arrange(got.until(s.aroundAMove(sender, "a", "b", "c")...)))
	s.ask("committed")
	succeed(first.Shutdown())

	sent := s.aroundAMove(sender, "d", "e", "f")
	_, got = s.listen(kind, atTheEnd)
	s.saw("restarted", arrange(got.until(sent...)))
}

func broadcast(s scenario) {
	sender := s.orderedProducer()
	kind := consumer.WithConsumerModel(consumer.BroadCasting)
	first, got := s.listen(kind, atTheEnd)
	// Only a delivery shows that the consumer has found the end of a queue.
	deadline := time.Now().Add(within)
	for probed := map[string]bool{}; len(probed) < queues; {
		check(time.Now().Before(deadline), fmt.Sprint("only these probes have arrived: ", probed))
		select {
		case message := <-got:
			probed[string(message.Body)] = true
		case <-time.After(poll):
			s.round(sender, "probe")
		}
	}
	earlier := s.aroundAMove(sender, "a", "b", "c")
	s.saw("running", sorted(got.until(earlier...)))
	succeed(first.Shutdown())

	sent := s.aroundAMove(sender, "d", "e", "f")
	_, got = s.listen(kind, atTheEnd)
	// The client may stop before it has stored the offsets of its last messages.
	isEarlier := func(body string) bool { return slices.Contains(earlier, body) }
	s.saw("restarted", sorted(slices.DeleteFunc(got.until(sent...), isEarlier)))
}

func pull(s scenario) {
	puller := must(rocketmq.NewPullConsumer(s.consumerOptions()...))
	succeed(puller.Subscribe(s.name, consumer.MessageSelector{}))
	succeed(puller.Start())
	got := make(inbox, 1000)
	go func() {
		for ctx := context.Background(); ; {
			// A poll without messages is an error.
			if polled, err := puller.Poll(ctx, poll); err == nil {
				puller.ACK(ctx, polled, must(got.put(ctx, polled.GetMsgList()...)))
			}
		}
	}()
	s.saw("running", byQueue(got.until(s.aroundAMove(s.orderedProducer(), "a", "b", "c")...)))
}

func outage(s scenario) {
	sender := s.orderedProducer()
	first, got := s.listen()
	s.saw("before", sorted(got.until(s.round(sender, "a")...)))
	s.ask("committed")
	succeed(first.Shutdown())
	sent := s.round(sender, "b")

	s.ask("outage")
	_, got = s.listen(atTheEnd)
	s.saw("after", sorted(got.until(sent...)))
}

func delay(s scenario) {
	_, got := s.listen()
	began := time.Now()
	send(s.producer(), s.message("later").WithDelayTimeLevel(2))
	s.ask("move")

	s.saw("messages", got.until("later"))
	s.saw("early", time.Since(began) < 4500*time.Millisecond)
}

type decisions struct{}

func (decisions) ExecuteLocalTransaction(message *primitive.Message) primitive.LocalTransactionState {
	return map[string]primitive.LocalTransactionState{
		"rolled back": primitive.RollbackMessageState,
		"committed":   primitive.CommitMessageState,
		"checked":     primitive.UnknowState,
	}[string(message.Body)]
}

func (decisions) CheckLocalTransaction(message *primitive.MessageExt) primitive.LocalTransactionState {
	// A check must not make up for a commit that the broker has ignored.
	if string(message.Body) == "checked" {
		return primitive.CommitMessageState
	}
	return primitive.UnknowState
}

func transaction(s scenario) {
	sender := must(rocketmq.NewTransactionProducer(decisions{}, s.producerOptions()...))
	succeed(sender.Start())
	for _, body := range []string{"rolled back", "committed", "checked"} {
		must(sender.SendMessageInTransaction(context.Background(), s.message(body)))
	}
	s.ask("move")
	_, got := s.listen()
	s.saw("messages", sorted(got.until("committed", "checked")))
}

// A listener that forwards a message changes its topic before it fails.
func failUntilDead(s scenario, forwards bool) {
	sender := s.producer()
	sent := send(sender, s.message("poison").WithTag("paid"))
	s.ask("move")
	describe := func(got *primitive.MessageExt) string {
		return fmt.Sprintf("reconsumeTimes %d, topic %s, same id %t, %s %s",
			got.ReconsumeTimes, got.Topic, got.MsgId == sent.MsgID, got.Body, got.GetTags())
	}
	attempts := make(chan string, 100)
	var delivered sync.Map
	fail := func(ctx context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		// If the broker answers late, the client repeats the same object and counts that itself.
		if _, isRepeat := delivered.LoadOrStore(messages[0], true); !isRepeat {
			attempts <- describe(messages[0])
		}
		if forwards {
			messages[0].Topic = s.name + "-out"
			send(sender, &messages[0].Message)
		}
		concurrently, _ := primitive.GetConcurrentlyCtx(ctx)
		concurrently.DelayLevelWhenNextConsume = 1
		return consumer.ConsumeRetryLater, nil
	}
	s.consume(s.name, consumer.MessageSelector{}, fail, consumer.WithMaxReconsumeTimes(2))

	// A consumer does not start without its topic.
	s.ask("dead")
	dead := make(inbox, 100)
	reader := scenario{nameServers: s.nameServers, name: s.name + "-dead"}
	reader.consume("%DLQ%"+s.name, consumer.MessageSelector{}, dead.put)
	letter := dead.take()
	var seen []string
	for len(attempts) > 0 {
		seen = append(seen, <-attempts)
	}
	for _, attempt := range slices.Compact(sorted(seen)) {
		s.saw("attempt", attempt)
	}
	s.saw("dead letter", describe(letter), letter.GetProperty(primitive.PropertyRetryTopic))
}

func (s scenario) saw(subject string, values ...any) {
	fmt.Println(append([]any{"SAW", s.title, subject + ":"}, values...)...)
}

func (s scenario) ask(request string) {
	fmt.Println("ASK", s.title, request)
	<-s.answers
}

// Sends one message to each queue, and returns the bodies.
func (s scenario) round(sender rocketmq.Producer, name string) (bodies []string) {
	for queue := range queues {
		key := strconv.Itoa(queue)
		send(sender, s.message(name+key).WithShardingKey(key))
		bodies = append(bodies, name+key)
	}
	return bodies
}

func (s scenario) aroundAMove(sender rocketmq.Producer, before, during, after string) []string {
	sent := s.round(sender, before)
	s.ask("begin-move")
	sent = append(sent, s.round(sender, during)...)
	s.ask("end-move")
	return append(sent, s.round(sender, after)...)
}

// The hashes of the keys 0 to 3 choose four different queues.
func (s scenario) orderedProducer() rocketmq.Producer {
	return s.producer(producer.WithQueueSelector(producer.NewHashQueueSelector()))
}

func (s scenario) message(body string) *primitive.Message {
	return primitive.NewMessage(s.name, []byte(body))
}

func (s scenario) producerOptions() []producer.Option {
	return []producer.Option{
		producer.WithNameServer(s.nameServers),
		producer.WithGroupName(s.name),
		producer.WithInstanceName(s.name),
		producer.WithRetry(retries),
	}
}

func (s scenario) producer(options ...producer.Option) rocketmq.Producer {
	sender := must(rocketmq.NewProducer(append(s.producerOptions(), options...)...))
	succeed(sender.Start())
	return sender
}

func send(sender rocketmq.Producer, messages ...*primitive.Message) *primitive.SendResult {
	sent := must(sender.SendSync(context.Background(), messages...))
	check(sent.Status == primitive.SendOK, sent.String())
	return sent
}

func (s scenario) consumerOptions() []consumer.Option {
	return []consumer.Option{
		consumer.WithNameServer(s.nameServers),
		consumer.WithGroupName(s.name),
		consumer.WithInstance(s.name + "-consumer"),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset),
	}
}

func (s scenario) consume(
	topic string,
	selector consumer.MessageSelector,
	listener func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error),
	options ...consumer.Option,
) rocketmq.PushConsumer {
	receiver := must(rocketmq.NewPushConsumer(append(s.consumerOptions(), options...)...))
	succeed(receiver.Subscribe(topic, selector, listener))
	succeed(receiver.Start())
	return receiver
}

func (s scenario) listen(options ...consumer.Option) (rocketmq.PushConsumer, inbox) {
	got := make(inbox, 1000)
	return s.consume(s.name, consumer.MessageSelector{}, got.put, options...), got
}

func (got inbox) put(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, message := range messages {
		got <- message
	}
	return consumer.ConsumeSuccess, nil
}

func (got inbox) take() *primitive.MessageExt {
	select {
	case message := <-got:
		return message
	case <-time.After(within):
		panic(fmt.Sprint("nothing arrived within ", within))
	}
}

// Waits for these bodies. Returns all that came, except probes, in the order of their first arrival.
func (got inbox) until(bodies ...string) (seen []string) {
	for slices.ContainsFunc(bodies, func(body string) bool { return !slices.Contains(seen, body) }) {
		select {
		case message := <-got:
			if body := string(message.Body); !slices.Contains(seen, body) && !strings.HasPrefix(body, "probe") {
				seen = append(seen, body)
			}
		case <-time.After(within):
			panic(fmt.Sprint("expected ", bodies, ", found ", seen))
		}
	}
	return seen
}

func sorted(bodies []string) []string {
	return slices.Sorted(slices.Values(bodies))
}

// Keeps the order within each queue.
func byQueue(bodies []string) []string {
	return slices.SortedStableFunc(slices.Values(bodies), func(a, b string) int { return strings.Compare(a[1:], b[1:]) })
}

func check(holds bool, otherwise string) {
	if !holds {
		panic(otherwise)
	}
}

func succeed(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	succeed(err)
	return value
}
