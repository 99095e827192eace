package identity

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
)

// proofDomain is the first row of a proof. It keeps the signature from being one on a plan.
const proofDomain = "sluice proof,1\n"

// SignProof makes a signed file of rows of CSV. The last row is an Ed25519 signature of all
// bytes before it, and the row before that the signer's certificate, so that openssl can check it.
func (k *PlanKey) SignProof(rows []byte) []byte {
	b64 := base64.StdEncoding.EncodeToString
	file := fmt.Appendf(nil, "%s%scertificate,x509:%s\n", proofDomain, rows, b64(k.cert.Raw))
	return fmt.Appendf(file, "signature,ed25519:%s\n", b64(ed25519.Sign(k.key, file)))
}
