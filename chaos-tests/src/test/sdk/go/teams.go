// Uses a team's own topic, and tries that of another team. See ../README.md.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

var endpoints, team, secret, other string

func main() {
	rmq.EnableSsl = true
	endpoints, team, secret, other = os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	report("send-own", send(team+"-t"))
	report("receive-own", receive(team+"-g", team+"-t"))
	report("send-other", send(other+"-t"))
	report("receive-other", receive(team+"-g", other+"-t"))
	report("other-group", receive(other+"-g", team+"-t"))
}

func report(name string, err error) {
	if err == nil {
		fmt.Println(name, "OK")
	} else {
		fmt.Println(name, "FAILED", strings.ReplaceAll(err.Error(), "\n", " "))
	}
}

// The SDK's default of three seconds is too short for a busy machine.
const requestTimeout = 15 * time.Second

func config(group string) *rmq.Config {
	user := &credentials.SessionCredentials{AccessKey: team, AccessSecret: secret}
	return &rmq.Config{Endpoint: endpoints, ConsumerGroup: group, Credentials: user}
}

func send(topic string) error {
	producer, err := rmq.NewProducer(config(""), rmq.WithTopics(team+"-t"))
	if err == nil {
		producer.SetRequestTimeout(requestTimeout)
		err = producer.Start()
	}
	if err == nil {
		_, err = producer.Send(context.TODO(), &rmq.Message{Topic: topic, Body: []byte("1")})
	}
	return err
}

func receive(group, topic string) error {
	consumer, err := rmq.NewSimpleConsumer(config(group),
		rmq.WithSimpleAwaitDuration(10*time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{topic: rmq.SUB_ALL}))
	if err == nil {
		consumer.SetRequestTimeout(requestTimeout)
		err = consumer.Start()
	}
	if err != nil {
		return err
	}
	var messages []*rmq.MessageView
	for polls := 0; polls < 3; polls++ {
		if messages, err = consumer.Receive(context.TODO(), 1, 30*time.Second); len(messages) > 0 {
			return consumer.Ack(context.TODO(), messages[0])
		}
	}
	return fmt.Errorf("nothing came: %v", err)
}
