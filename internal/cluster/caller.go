package cluster

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"hash"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// headerCaller identifies the original caller of a forwarded request, and headerProof has the replica's signature
	// of it.
	headerCaller = "Coordsvc-Caller"
	headerProof  = "Coordsvc-Proof"
	// headerNotExecuted is set by a replica that has rejected a forwarded request because it is not the leader. The
	// request is then safe to retry.
	headerNotExecuted = "Coordsvc-Not-Begun"
)

// caller is the original sender of a request, as the forwarding replica knows it.
type caller struct {
	address    string
	https      bool
	readOnly   bool
	receivedAt time.Time
}

func (c caller) String() string {
	return strings.Join([]string{
		c.address, strconv.FormatBool(c.https), strconv.FormatBool(c.readOnly),
		strconv.FormatInt(c.receivedAt.UnixMicro(), 10),
	}, " ")
}

func parseCaller(text string) (c caller, ok bool) {
	fields := strings.Split(text, " ")
	if len(fields) != 4 {
		return c, false
	}
	at, err := strconv.ParseInt(fields[3], 10, 64)
	return caller{fields[0], fields[1] == "true", fields[2] == "true", time.UnixMicro(at)}, err == nil
}

// signer signs forwarded requests with one secret, and pools its HMACs.
type signer struct{ macs sync.Pool }

func newSigner(secret string) *signer {
	return &signer{macs: sync.Pool{New: func() any { return hmac.New(sha256.New, []byte(secret)) }}}
}

// proof returns the signature of a request's method, URI and original caller.
func (s *signer) proof(method, uri, caller string) string {
	mac, _ := s.macs.Get().(hash.Hash)
	defer s.macs.Put(mac)
	mac.Reset()
	_, _ = io.WriteString(mac, method+" "+uri+" "+caller)
	var sum [sha256.Size]byte
	return base64.RawURLEncoding.EncodeToString(mac.Sum(sum[:0]))
}

type callerKey struct{}

// IsForwarded reports whether a request claims to come from another replica.
func IsForwarded(r *http.Request) bool { return len(r.Header[headerProof]) > 0 }

// verify checks the signature of a forwarded request, and returns the request as its original caller sent it.
func (s *forwarder) verify(r *http.Request) (_ *http.Request, ok bool) {
	l := s.leader.Load()
	if l == nil || l.Secret == "" {
		return nil, false
	}
	text := r.Header.Get(headerCaller)
	if !hmac.Equal([]byte(l.signer.proof(r.Method, r.RequestURI, text)), []byte(r.Header.Get(headerProof))) {
		return nil, false
	}
	c, ok := parseCaller(text)
	if !ok {
		return nil, false
	}
	r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
	r.RemoteAddr = c.address
	if c.https {
		at := *r.URL
		at.Scheme = "https"
		r.URL = &at
	}
	return r, true
}

// ReceivedAt returns when the forwarding replica received a request, by its own clock. It is zero if the request was
// not forwarded.
func ReceivedAt(ctx context.Context) time.Time {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c.receivedAt
}

// ReadOnly reports whether the request came through a replica whose dashboard is read-only.
func ReadOnly(ctx context.Context) bool {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c.readOnly
}

// MarkNotExecuted marks a response as coming from a replica that is not the leader and has done nothing, so that the
// forwarding replica retries.
func MarkNotExecuted(w http.ResponseWriter) { w.Header().Set(headerNotExecuted, "1") }

// refuseNotExecuted responds to a request that was forwarded to a replica which is not the leader.
func refuseNotExecuted(w http.ResponseWriter) {
	MarkNotExecuted(w)
	w.WriteHeader(http.StatusServiceUnavailable)
}
