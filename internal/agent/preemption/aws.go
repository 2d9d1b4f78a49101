package preemption

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"time"
)

const (
	awsToken     = "/latest/api/token" //nolint:gosec // a path
	awsAction    = "/latest/meta-data/spot/instance-action"
	awsRebalance = "/latest/meta-data/events/recommendations/rebalance"

	awsTokenHeader = "X-aws-ec2-metadata-token"             //nolint:gosec // its name
	awsTTLHeader   = "X-aws-ec2-metadata-token-ttl-seconds" //nolint:gosec // its name
	// awsTTL is the longest lifetime that AWS allows for a session token.
	awsTTL = 6 * time.Hour
)

// aws polls EC2's instance metadata service (IMDSv2).
type aws struct {
	ask              *metadataClient
	drainOnRebalance bool
	logger           *slog.Logger

	token string
	// renew is when to request a new token.
	renew time.Time
	// recommended is the last rebalance recommendation that was logged, and logged is when that was.
	recommended string
	logged      time.Time
}

// pause returns the polling interval that AWS recommends.
func (a *aws) pause() time.Duration { return 5 * time.Second }

func (a *aws) poll(ctx context.Context) (*Notice, error) {
	r, err := a.get(ctx, awsAction)
	if err != nil {
		return nil, err
	}
	if r != nil {
		var action struct {
			Action string
			Time   time.Time
		}
		if err := json.Unmarshal([]byte(r.body), &action); err != nil || action.Action == "" {
			return nil, fmt.Errorf(
				`%s: %.80q is not JSON such as {"action": "terminate", "time": "2026-07-27T12:02:00Z"}`,
				awsAction, r.body)
		}
		n := &Notice{Cloud: AWS, What: "spot interruption: " + action.Action}
		if !action.Time.IsZero() {
			n.Within = until(action.Time, r.now)
		}
		return n, nil
	}
	return a.pollRecommendation(ctx)
}

func (a *aws) pollRecommendation(ctx context.Context) (*Notice, error) {
	r, err := a.get(ctx, awsRebalance)
	if err != nil || r == nil {
		return nil, err
	}
	var recommendation struct{ NoticeTime string }
	if err := json.Unmarshal([]byte(r.body), &recommendation); err != nil || recommendation.NoticeTime == "" {
		return nil, fmt.Errorf(`%s: %.80q is not JSON such as {"noticeTime": "2026-07-27T12:00:00Z"}`, awsRebalance,
			r.body)
	}
	if a.drainOnRebalance {
		return &Notice{Cloud: AWS, What: "rebalance recommendation"}, nil
	}
	// AWS may renew a recommendation at any time, so the log line is rate-limited.
	if a.recommended != recommendation.NoticeTime && (a.logged.IsZero() || time.Since(a.logged) >= logInterval) {
		a.recommended = recommendation.NoticeTime
		a.logged = time.Now()
		a.logger.Warn("the spot instance is likely to be interrupted soon; with --drain-on-rebalance the program would be stopped now",
			"cloud", AWS, "notice_time", recommendation.NoticeTime)
	}
	return nil, nil
}

// get returns nil for a path that does not exist.
func (a *aws) get(ctx context.Context, path string) (*reply, error) {
	r, err := a.getOnce(ctx, path)
	if err == nil && r.status == http.StatusUnauthorized { // the token has expired, or the machine was moved
		a.token = ""
		r, err = a.getOnce(ctx, path)
	}
	switch {
	case err != nil:
		return nil, err
	case r.status == http.StatusNotFound:
		return nil, nil
	case r.status != http.StatusOK:
		return nil, r.unexpected(path)
	}
	return r, nil
}

func (a *aws) getOnce(ctx context.Context, path string) (*reply, error) {
	if a.token == "" || !time.Now().Before(a.renew) {
		if err := a.newToken(ctx); err != nil && a.token == "" {
			return nil, err
		}
	}
	return a.ask.do(ctx, responseTimeout, http.MethodGet, path, header{awsTokenHeader, a.token})
}

func (a *aws) newToken(ctx context.Context) error {
	r, err := a.ask.do(ctx, responseTimeout, http.MethodPut, awsToken, header{
		awsTTLHeader, strconv.Itoa(int(awsTTL.Seconds())),
	})
	if err != nil {
		return fmt.Errorf("%w (in a container the metadata options need a hop limit of 2)", err)
	}
	if r.status != http.StatusOK || r.body == "" {
		return r.unexpected(awsToken)
	}
	life := awsTTL
	if seconds, err := strconv.Atoi(r.header.Get(awsTTLHeader)); err == nil {
		life = time.Duration(seconds) * time.Second
	}
	a.token = r.body
	a.renew = time.Now().Add(life * 9 / 10)
	return nil
}
