// The program of ../README.md that sends and consumes while brokers die, with default settings.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

const messageGroups = 8

var (
	nameServers = strings.Split(os.Args[1], ";")
	prefix      = os.Args[2]
	slowdown    = time.Duration(must(strconv.Atoi(os.Getenv("SLOWDOWN"))))
	stopping    atomic.Bool
	lanes       sync.WaitGroup
)

type commits struct{}

func (commits) ExecuteLocalTransaction(*primitive.Message) primitive.LocalTransactionState {
	return primitive.CommitMessageState
}

func (commits) CheckLocalTransaction(*primitive.MessageExt) primitive.LocalTransactionState {
	return primitive.CommitMessageState
}

func main() {
	rlog.SetLogLevel("error")
	ctx := context.Background()
	plain := must(rocketmq.NewProducer(producerOptions("plain")...))
	bySelector := must(rocketmq.NewProducer(
		append(producerOptions("ordered"), producer.WithQueueSelector(producer.NewHashQueueSelector()))...))
	transactions := must(rocketmq.NewTransactionProducer(commits{}, producerOptions("transaction")...))
	succeed(plain.Start())
	succeed(bySelector.Start())
	succeed(transactions.Start())
	consume("push", []string{"normal", "delay", "transaction"}, pushed)
	consume("fifo", []string{"fifo"}, func(key string) { say("got", "orderly", key, now()) },
		consumer.WithConsumerOrder(true))
	if os.Getenv("CONSUMERS") != "usual" {
		say("reader", "broadcast")
		consume("broadcast", []string{"normal", "fifo", "delay", "transaction"},
			func(key string) { say("read", "broadcast", key, now()) },
			consumer.WithConsumerModel(consumer.BroadCasting),
			consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	}

	sendSync := func(sender rocketmq.Producer) func(*primitive.Message) error {
		return func(message *primitive.Message) error {
			_, failure := sender.SendSync(ctx, message)
			return failure
		}
	}
	every(50, func(n int) { send("normal", message("normal", n), sendSync(plain)) })
	every(200, func(n int) { send("delay", message("delay", n).WithDelayTimeLevel(1), sendSync(plain)) })
	every(200, func(n int) {
		send("transaction", message("transaction", n), func(half *primitive.Message) error {
			_, failure := transactions.SendMessageInTransaction(ctx, half)
			return failure
		})
	})
	every(50, func(n int) {
		group := strconv.Itoa(n % messageGroups)
		ordered := message("fifo", group+"-"+strconv.Itoa(n/messageGroups)).WithShardingKey(group)
		// A gap would break the order.
		for !send("fifo", ordered, sendSync(bySelector)) {
			time.Sleep(100 * time.Millisecond * slowdown)
		}
	})
	say("open")
	if bufio.NewScanner(os.Stdin).Scan() {
		stopping.Store(true)
		lanes.Wait()
		say("stopped")
	}
	must(io.Copy(io.Discard, os.Stdin))
}

func producerOptions(name string) []producer.Option {
	return []producer.Option{
		producer.WithNameServer(nameServers),
		producer.WithGroupName(prefix + "-" + name),
		producer.WithInstanceName(prefix + "-" + name),
	}
}

func consume(group string, topics []string, got func(key string), options ...consumer.Option) {
	name := prefix + "-" + group
	receiver := must(rocketmq.NewPushConsumer(append(options,
		consumer.WithNameServer(nameServers), consumer.WithGroupName(name), consumer.WithInstance(name))...))
	listener := func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, each := range messages {
			got(string(each.Body))
		}
		return consumer.ConsumeSuccess, nil
	}
	for _, topic := range topics {
		succeed(receiver.Subscribe(prefix+"-"+topic, consumer.MessageSelector{}, listener))
	}
	succeed(receiver.Start())
}

// A commit has no response, so only the delivery shows its success.
func pushed(key string) {
	if strings.HasPrefix(key, "transaction-") {
		say("call", "commit", key, now(), 0, "ok")
	}
	say("got", "push", key, now())
}

func every(millis time.Duration, step func(n int)) {
	lanes.Go(func() {
		for n := 0; !stopping.Load(); n++ {
			step(n)
			time.Sleep(millis * time.Millisecond * slowdown)
		}
	})
}

func message(topic string, id any) *primitive.Message {
	return primitive.NewMessage(prefix+"-"+topic, fmt.Appendf(nil, "%s-%v", topic, id))
}

func send(kind string, message *primitive.Message, call func(*primitive.Message) error) bool {
	began, outcome := now(), "ok"
	if failure := call(message); failure != nil {
		outcome = strings.Join(strings.Fields(failure.Error()), " ")
	}
	say("call", "send-"+kind, string(message.Body), began, now()-began, outcome)
	return outcome == "ok"
}

func say(words ...any) {
	fmt.Printf("%v"+strings.Repeat("\t%v", len(words)-1)+"\n", words...)
}

func now() int64 {
	return time.Now().UnixMilli()
}

func must[T any](value T, failure error) T {
	succeed(failure)
	return value
}

func succeed(failure error) {
	if failure != nil {
		panic(failure)
	}
}
