package main

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
)

// TestTranscripts runs the files of testdata/transcripts. A transcript says what the server answers, and records all that a
// command asks and prints. You write the lines below, of which each may go on in lines that begin with a tab:
//
//	answer METHOD MESSAGE    The server's answer, in protobuf's text format. The default is an empty message.
//	refuse METHOD KIND TEXT  An error in its place. KIND is that of a JobChangeRefusal, or "unknown" for an older server.
//	file NAME                A file, in the folder for which @ stands.
//	stdin TEXT               The next command's input.
//	terminal in out err      The next command's streams that are terminals.
//	$ sluice ARGUMENTS       A command. SERVER stands for the server's address. One that prints a time needs --utc.
//
// A command gets a method's answers in their order, and then the last one again. They last until others are given.
// UPDATE=1 writes the lines after each command: ">" for a request, "|" for standard output, "!" for standard error, and the
// exit code. It leaves out empty requests and those for lists. A request that may take longer than usual is marked as patient.
func TestTranscripts(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/transcripts/*.txt")
	expect.NoError(t, err)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			want, err := os.ReadFile(file)
			expect.NoError(t, err)
			got := newTranscript(t).play(string(want))
			if os.Getenv("UPDATE") != "" {
				expect.NoError(t, os.WriteFile(file, []byte(got), 0o644))
				return
			}
			wanted := strings.Split(string(want), "\n$ ")
			for i, step := range strings.Split(got, "\n$ ") {
				if step != wanted[i] {
					t.Errorf("%s differs; if that is right, run the test with UPDATE=1\ngot:\n$ %s\nwant:\n$ %s", file, step, wanted[i])
				}
			}
		})
	}
}

// transcript is the server and the user of one file.
type transcript struct {
	t         *testing.T
	addr, dir string

	mu       sync.Mutex
	answers  map[string][]reply // The key is a method's name.
	calls    map[string]int     // It counts those of the running command.
	events   []event
	document string // It is the last one that the running command has sent.
}

type reply struct {
	message proto.Message
	err     error
}

// event is a request, or a run of text on one stream.
type event struct{ mark, text string }

func newTranscript(t *testing.T) *transcript {
	cert, ca, err := selfSigned()
	expect.NoError(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	tr := &transcript{t: t, addr: listener.Addr().String(), dir: t.TempDir(), answers: map[string][]reply{}}
	expect.NoError(t, os.WriteFile(filepath.Join(tr.dir, "ca.pem"), ca, 0o600))
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{Certificates: []tls.Certificate{cert}})), grpc.UnknownServiceHandler(tr.serve))
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	return tr
}

var (
	instruction   = regexp.MustCompile(`(?m)^.*\n(\t.*\n)*`)
	documentField = regexp.MustCompile(`"document":("(\\.|[^"])*")`)
	argument      = regexp.MustCompile(`'[^']*'|\S+`)
)

// play returns a transcript with the results of this program.
func (tr *transcript) play(text string) string {
	var played strings.Builder
	var stdin, terminals string
	given := map[string][]reply{}
	for _, lines := range instruction.FindAllString(text, -1) {
		verb, rest, _ := strings.Cut(strings.TrimSpace(strings.ReplaceAll(lines, "\n\t", "\n")), " ")
		if slices.Contains([]string{">", "|", "!", "exit"}, verb) {
			continue
		}
		played.WriteString(lines)
		switch verb {
		case "", "#":
		case "answer", "refuse":
			method, body, _ := strings.Cut(rest, " ")
			given[method] = append(given[method], tr.parseReply(verb, method, body))
		case "file":
			name, content, _ := strings.Cut(rest, "\n")
			name = filepath.Join(tr.dir, name)
			expect.NoError(tr.t, errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(content+"\n"), 0o600)))
		case "stdin":
			stdin = rest + "\n"
		case "terminal":
			terminals = rest
		case "$":
			tr.begin(given)
			played.WriteString(tr.run(rest, stdin, terminals))
			clear(given)
			stdin = ""
			terminals = ""
		default:
			tr.t.Fatalf("unknown instruction %q", lines)
		}
	}
	return played.String()
}

func (tr *transcript) parseReply(verb, method, body string) reply {
	message := dynamicpb.NewMessage(tr.describe(method).Output())
	if verb == "answer" {
		if err := prototext.Unmarshal([]byte(body), message); err != nil {
			tr.t.Errorf("answer of %s: %v", method, err)
		}
		return reply{message: message}
	}
	kind, text, _ := strings.Cut(body, " ")
	if kind == "unknown" {
		return reply{err: status.Error(codes.Unimplemented, "unknown method "+method)}
	}
	return reply{err: wire.ToStatus(wire.RefusalFromProto(&sluicev1.JobChangeRefusal{Kind: kind, Text: text}))}
}

func (tr *transcript) describe(method string) protoreflect.MethodDescriptor {
	for _, service := range []string{sluicev1.Operator_ServiceDesc.ServiceName, sluicev1.Cluster_ServiceDesc.ServiceName} {
		if found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service + "." + method)); err == nil {
			return found.(protoreflect.MethodDescriptor)
		}
	}
	panic("there is no method " + method)
}

// begin prepares the server for the next command.
func (tr *transcript) begin(given map[string][]reply) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	maps.Copy(tr.answers, given)
	tr.calls = map[string]int{}
	tr.events = nil
	tr.document = ""
}

func (tr *transcript) run(line, stdin, terminals string) (result string) {
	var args []string
	for _, word := range argument.FindAllString(line, -1)[1:] {
		args = append(args, strings.NewReplacer("@/", tr.dir+"/", "SERVER", tr.addr).Replace(strings.Trim(word, "'")))
	}
	env := map[string]string{"SLUICE_ADDR": tr.addr, "SLUICE_CACERT": filepath.Join(tr.dir, "ca.pem"), "SLUICE_TOKEN": adminToken, "TERM": "dumb"}
	a := &command.App{In: strings.NewReader(stdin), InTTY: strings.Contains(terminals, "in"), Now: func() time.Time { return time.UnixMilli(base) },
		Printer: output.Printer{Out: transcriptStream{tr, "|"}, Err: transcriptStream{tr, "!"}, Env: func(name string) string { return env[name] },
			OutTTY: strings.Contains(terminals, "out"), ErrTTY: strings.Contains(terminals, "err")}}
	code := execute(tr.t.Context(), a, args)

	tr.mu.Lock()
	defer tr.mu.Unlock()
	for _, e := range tr.events {
		for text := range strings.Lines(e.text) {
			result += strings.TrimSpace(e.mark+" "+text) + "\n"
		}
	}
	if code != 0 {
		result += fmt.Sprintln("exit", code)
	}
	return strings.NewReplacer(tr.dir, "@", tr.addr, "SERVER").Replace(result)
}

type transcriptStream struct {
	*transcript
	mark string
}

func (s transcriptStream) Write(text []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.events) == 0 || s.events[len(s.events)-1].mark != s.mark {
		s.events = append(s.events, event{mark: s.mark})
	}
	s.events[len(s.events)-1].text += string(text)
	return len(text), nil
}

func (tr *transcript) serve(_ any, stream grpc.ServerStream) error {
	name, _ := grpc.MethodFromServerStream(stream)
	method := tr.describe(path.Base(name))
	request := dynamicpb.NewMessage(method.Input())
	if err := stream.RecvMsg(request); err != nil {
		return err
	}
	if id := method.Input().Fields().ByName("request_id"); id != nil { // It is random.
		request.Clear(id)
	}
	// Lists are read for many reasons, and only a slow machine asks for the progress of an answer.
	if proto.Size(request) > 0 && !strings.HasPrefix(path.Base(name), "List") && name != sluicev1.Operator_GetAnswerProgress_FullMethodName {
		patient := ""
		if deadline, _ := stream.Context().Deadline(); time.Until(deadline) > cli.DefaultTimeout+time.Second { // gRPC rounds a timeout up.
			patient = " patient"
		}
		fields, document := tr.cutDocument(setFields(request))
		fmt.Fprintf(transcriptStream{tr, ">"}, "%s %s%s\n%s", method.Name(), fields, patient, document)
	}
	r := tr.nextReply(method)
	if r.err != nil {
		return r.err
	}
	return stream.SendMsg(r.message)
}

func (tr *transcript) nextReply(method protoreflect.MethodDescriptor) reply {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	name := string(method.Name())
	replies := tr.answers[name]
	if len(replies) == 0 {
		return reply{message: dynamicpb.NewMessage(method.Output())}
	}
	tr.calls[name]++
	return replies[min(tr.calls[name], len(replies))-1]
}

// setFields prints the fields of a message that are set. protobuf's own printers vary their blanks on purpose.
func setFields(m proto.Message) string {
	text, _ := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m) // The message has just been read.
	var compact bytes.Buffer
	json.Compact(&compact, text)
	return compact.String()
}

// cutDocument takes the document out of a request's fields, and returns its lines unless they repeat the last request's.
func (tr *transcript) cutDocument(fields string) (rest, lines string) {
	found := documentField.FindStringSubmatch(fields)
	if found == nil {
		return fields, ""
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	if found[1] == tr.document {
		return strings.Replace(fields, found[1], "the same", 1), ""
	}
	tr.document = found[1]
	document, _ := strconv.Unquote(found[1]) // Go reads the escapes of this JSON.
	for line := range strings.Lines(document) {
		lines += "  " + line
	}
	return strings.Replace(fields, found[1], "below", 1), lines
}
