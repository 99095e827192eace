//go:build real

package real

import (
	"bytes"
	encoding "encoding/binary"
	"fmt"
	"math/rand/v2"
)

// gguf collects the sections of a model file in version 3 of the format.
type gguf struct {
	keys, tensors         uint64
	metadata, index, data bytes.Buffer
}

// These are GGUF's numbers for the types of values.
const (
	ggufUint32  uint32 = 4
	ggufInt32   uint32 = 5
	ggufFloat32 uint32 = 6
	ggufString  uint32 = 8
	ggufArray   uint32 = 9
)

func put(b *bytes.Buffer, values ...any) {
	for _, v := range values {
		if text, ok := v.(string); ok {
			put(b, uint64(len(text)), []byte(text))
		} else if err := encoding.Write(b, encoding.LittleEndian, v); err != nil {
			panic(err)
		}
	}
}

func (g *gguf) set(key string, kind uint32, values ...any) {
	g.keys++
	put(&g.metadata, key, kind)
	put(&g.metadata, values...)
}

// tensor adds a matrix of 32-bit floats. Its rows are a multiple of 32 bytes, so it needs no padding.
func (g *gguf) tensor(name string, columns, rows int, weight func(row int) float32) {
	g.tensors++
	put(&g.index, name, uint32(2), uint64(columns), uint64(rows), uint32(0), uint64(g.data.Len()))
	weights := make([]float32, columns*rows)
	for i := range weights {
		weights[i] = weight(i / columns)
	}
	put(&g.data, weights)
}

// randomModel returns a small Llama with random weights. It writes only whole words, so that every
// token is valid text and becomes one event of a stream.
func randomModel() []byte {
	const width, layers, heads, firstWord, vocabulary = 384, 4, 6, 259, 320
	const normal, unknown, control, rawByte int32 = 1, 2, 3, 6
	tokens, kinds := []any{"<unk>", "<s>", "</s>"}, []int32{unknown, control, control}
	for i := range 256 {
		tokens, kinds = append(tokens, fmt.Sprintf("<0x%02X>", i)), append(kinds, rawByte)
	}
	for i := firstWord; i < vocabulary; i++ {
		tokens, kinds = append(tokens, fmt.Sprint("▁w", i)), append(kinds, normal)
	}

	var g gguf
	g.set("general.architecture", ggufString, "llama")
	g.set("llama.context_length", ggufUint32, uint32(8192))
	g.set("llama.embedding_length", ggufUint32, uint32(width))
	g.set("llama.feed_forward_length", ggufUint32, uint32(width))
	g.set("llama.block_count", ggufUint32, uint32(layers))
	g.set("llama.attention.head_count", ggufUint32, uint32(heads))
	g.set("llama.attention.layer_norm_rms_epsilon", ggufFloat32, float32(1e-5))
	g.set("tokenizer.ggml.model", ggufString, "llama")
	g.set("tokenizer.ggml.tokens", ggufArray, append([]any{ggufString, uint64(vocabulary)}, tokens...)...)
	g.set("tokenizer.ggml.scores", ggufArray, ggufFloat32, uint64(vocabulary), make([]float32, vocabulary))
	g.set("tokenizer.ggml.token_type", ggufArray, ggufInt32, uint64(vocabulary), kinds)

	rng := rand.New(rand.NewPCG(1, 1))
	random := func(int) float32 { return float32(rng.NormFloat64()) / 20 }
	one := func(int) float32 { return 1 }
	g.tensor("token_embd.weight", width, vocabulary, random)
	g.tensor("output_norm.weight", width, 1, one)
	g.tensor("output.weight", width, vocabulary, func(token int) float32 {
		if token < firstWord {
			return 0
		}
		return random(token)
	})
	for layer := range layers {
		for _, name := range []string{"attn_norm", "ffn_norm"} {
			g.tensor(fmt.Sprintf("blk.%d.%s.weight", layer, name), width, 1, one)
		}
		for _, name := range []string{"attn_q", "attn_k", "attn_v", "attn_output", "ffn_gate", "ffn_up", "ffn_down"} {
			g.tensor(fmt.Sprintf("blk.%d.%s.weight", layer, name), width, width, random)
		}
	}

	var file bytes.Buffer
	put(&file, []byte("GGUF"), uint32(3), g.tensors, g.keys, g.metadata.Bytes(), g.index.Bytes())
	put(&file, make([]byte, -file.Len()&31), g.data.Bytes())
	return file.Bytes()
}
