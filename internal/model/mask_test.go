package model

import (
	"encoding/json"
	"strings"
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
		{"+ mysqldump -uroot -phunter2 shop | mysql -P3306 -p", "+ mysqldump -uroot -p*** shop | mysql -P3306 -p"},
		{"+ curl -s -u ann:hunter2 db", "+ curl -s -u ann:*** db"},
		{"sshpass -p hunter2 ssh -p 22", "sshpass -p *** ssh -p 22"},
		{"Server=db;Pwd=s3cret;", "Server=db;Pwd=***;"},
		{"Command 'PGPASSWORD=swordfish psql -h db' failed", "Command 'PGPASSWORD=*** psql -h db' failed"},
		{`DB_PASSWORD="two words" STRIPE_KEY=sk_1 api-key=abc`, `DB_PASSWORD="***" STRIPE_KEY=*** api-key=***`},
		{"Config(user='ann', client_secret='s3cret')", "Config(user='ann', client_secret='***')"},
		{`Invalid header value b'Bearer swordfish\n'`, `Invalid header value b'Bearer ***\n'`},
		{"{'Authorization': 'Basic YW5uOng='}", "{'Authorization': 'Basic ***'}"},
		{"{'user': 'ann', 'password': 'two words'}", "{'user': 'ann', 'password': '***'}"},
		{`{"accessToken":"abc","password": 1234}`, `{"accessToken":"***","password": ***}`},
		{`"{\"password\":\"s3cret\"}"`, `"{\"password\":\"***\"}"`},
		{`{"password"=>"s3cret"} { token: 'abc' }`, `{"password"=>"***"} { token: '***' }`},
		{"{User:ann Password:swordfish Port:1}", "{User:ann Password:*** Port:1}"},
		{"user: ann\n  password: swordfish\nport: 1", "user: ann\n  password: ***\nport: 1"},
		{"sent X-Api-Key: a1b2c3 to it", "sent X-Api-Key: *** to it"},
		{"['mysql', '--password', 'swordfish'] --token t0ken", "['mysql', '--password', '***'] --token ***"},
		{"PGPASSWORD=a&b;c psql SECRET_KEY_BASE=0f Pwd={a;b};", "PGPASSWORD=*** psql SECRET_KEY_BASE=** Pwd=***;"},
		{"ALTER ROLE ann WITH PASSWORD 's3cret'", "ALTER ROLE ann WITH PASSWORD '***'"},
		{"cut off: {'password': 'sword", "cut off: {'password': '***"},
	} {
		assert.Equal(t, c[1], MaskSecrets(c[0]))
	}
	for _, text := range []string{
		"", "KeyError: 'after'", "no route to http://db:5432", "refused (http://db:5432).", "http://[::1]:80",
		"see https://social.example/@ann, or mail ann@example.com", "why? n=3 & m=4", "https://a.example:8443/@ann",
		"duplicate primary key=17", "Key (id)=(17) already exists", "routing_key=orders", "stale fencing_token=17",
		"KeyError: 'password'", "invalid token: expired", "unexpected token: }", "the Bearer token is missing",
		`password authentication failed for user "ann"`, "--password is required", "max_tokens=100", "at token.go:17",
		"Unexpected token: '<'", "PWD=/srv/app OLDPWD=/srv",
	} {
		assert.Equal(t, text, MaskSecrets(text))
	}
}

func TestMaskSecretsInJSON_ChangesOnlyTheSecrets(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`{"id" : 12345678901234567890, "a=b:c": [{"db_password": "s3cret"}], "name": "\u00e9", "dsn": "x://s3cret@h"}`,
		`{"next_page_token": "Cg4", "fencingToken": "17", "PARTITION_KEY": "eu", "refresh_token": "s3cret"}`,
		`{"headers": {"Authorization": "s3cret", "X-Api-Key": ["s3cret"], "Accept": "text"}}`,
		`{"argv": ["x", "--password", "s3cret", "--host", "db"], "env": [{"name": "DB_PASSWORD", "value": "s3cret"}]}`,
	} {
		masked, changed := MaskSecretsInJSON([]byte(text))
		assert.Equal(t, strings.ReplaceAll(text, "s3cret", "***"), string(masked))
		assert.Len(t, changed, strings.Count(text, "s3cret"))
	}
	masked, _ := MaskSecretsInJSON(nil)
	assert.Nil(t, masked)
}

func FuzzMaskSecretsInJSON(f *testing.F) {
	f.Add(`{"token": "a", "b": ["password=c", 1]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if json.Valid([]byte(text)) {
			masked, _ := MaskSecretsInJSON([]byte(text))
			assert.True(t, json.Valid(masked))
		}
	})
}

func FuzzMaskSecrets(f *testing.F) {
	f.Add("https://a:b@c/d?e=f&g=h password=i")
	f.Fuzz(func(t *testing.T, text string) { assert.LessOrEqual(t, len(MaskSecrets(text)), len(text)) })
}
