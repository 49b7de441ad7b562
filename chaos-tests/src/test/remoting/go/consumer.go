// Prints the body of each message that a push consumer with default settings gets.
// Arguments: NAME_SERVER TOPIC GROUP.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
)

func main() {
	push, err := rocketmq.NewPushConsumer(consumer.WithNameServer(os.Args[1:2]), consumer.WithGroupName(os.Args[3]))
	check(err)
	check(push.Subscribe(os.Args[2], consumer.MessageSelector{}, show))
	check(push.Start())
	select {}
}

func show(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, message := range messages {
		fmt.Println(string(message.Body))
	}
	return consumer.ConsumeSuccess, nil
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
