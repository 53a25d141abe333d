// Package api is the gRPC API of a holdfast node, generated from the .proto files in this folder. It imports protobuf
// and gRPC only.
package api

//go:generate go build -C ../../internal/testkit/tools -o ../../../.tools/ google.golang.org/protobuf/cmd/protoc-gen-go google.golang.org/grpc/cmd/protoc-gen-go-grpc
//go:generate protoc --plugin=../../.tools/protoc-gen-go --plugin=../../.tools/protoc-gen-go-grpc --go_out=. --go_opt=paths=source_relative --go-grpc_out=. --go-grpc_opt=paths=source_relative holdfast.proto persons.proto
