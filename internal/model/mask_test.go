package model

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMaskSecrets(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{
			"401 Client Error for url: https://ann:hunter2@api.example/v1/rows?api_key=s3cret&page=12",
			"401 Client Error for url: https://***@api.example/v1/rows?api_key=***&page=**",
		},
		{"with url: /rows?key=s3cret (Caused by", "with url: /rows?key=*** (Caused by"},
		{`Get "https://a.example/#access_token=s3cret": EOF`, `Get "https://a.example/#access_token=***": EOF`},
		{"clone https://ghp_s3cret@git.example/r", "clone https://***@git.example/r"},
		{"postgres://ann:a/b@c@db/shop, redis://:s3cret@cache", "postgres://***@db/shop, redis://***@cache"},
		{"cut off: postgres://ann:hunt", "cut off: postgres://ann:***"},
		{"host=db password=s3cret user=ann", "host=db password=*** user=ann"},
		{"open app:s3cret@tcp(db:3306)/shop", "open app:***@tcp(db:3306)/shop"},
		{"nonnumeric port: 's3cret@db.example'", "nonnumeric port: '***@db.example'"},
		{`{"url":"https:\/\/ann:s3cret@h\/x"}`, `{"url":"https:\/\/***@h\/x"}`},
		{"redis://ann:123456@cache", "redis://***@cache"},
		{"Server=db;Pwd=s3cret;", "Server=db;Pwd=***;"},
	} {
		assert.Equal(t, c[1], MaskSecrets(c[0]))
	}
	for _, text := range []string{
		"", "KeyError: 'after'", "no route to http://db:5432", "refused (http://db:5432).", "http://[::1]:80",
		"see https://social.example/@ann, or mail ann@example.com", "why? n=3 & m=4", "https://a.example:8443/@ann",
	} {
		assert.Equal(t, text, MaskSecrets(text))
	}
}

func FuzzMaskSecrets(f *testing.F) {
	f.Add("https://a:b@c/d?e=f&g=h password=i")
	f.Fuzz(func(t *testing.T, text string) { assert.LessOrEqual(t, len(MaskSecrets(text)), len(text)) })
}
