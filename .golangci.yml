# A strict set, each linter here because it finds bugs or keeps a convention of this code base.
# A finding is fixed, or silenced on its line with `//nolint:linter // reason`; nothing is silenced wholesale.
version: "2"

run:
  allow-serial-runners: true
  build-tags: [browser, chaos, clients, compat, e2e, engines, faults, kubernetes, load, mistakes, reference, spring, timed]

linters:
  default: none
  enable:
    # bugs
    - asciicheck
    - bidichk
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errname
    - errorlint
    - fatcontext
    - gosec
    - govet
    - ineffassign
    - makezero
    - nilerr
    - nilnesserr
    - noctx
    - rowserrcheck
    - spancheck
    - sqlclosecheck
    - staticcheck
    - testifylint
    - unused
    - wastedassign
    # conventions of the house
    - containedctx # contexts are passed, never stored
    - depguard
    - forbidigo
    - gochecknoglobals # no package state
    - gochecknoinits
    - nolintlint
    - sloglint
    - usetesting
    # clarity
    - dupword
    - gocritic
    - intrange
    - lll # 120 columns
    - misspell
    - nakedret
    - perfsprint
    - predeclared
    - revive
    - unconvert
    - unparam
    - usestdlibvars
    - whitespace

  settings:
    # Imports run one way: model ← state ← rules, ledger ← monitor ← query ← coordinator ← entrances ← app ← cli.
    # A rule lists the packages of ours that one package may import. Only internal/app may import all.
    depguard:
      rules:
        core-is-pure:
          list-mode: lax
          files: ["**/internal/{model,state,state/table,state/tree,choice,rules,rules/*}/*.go", "!$test"]
          allow: [net/url$]
          deny:
            - {pkg: context}
            - {pkg: log}
            - {pkg: math/rand}
            - {pkg: net}
            - {pkg: os}
            - {pkg: runtime}
            - {pkg: sync}
            - {pkg: syscall}
            - {pkg: testing}
        end-to-end-tests-stay-outside:
          list-mode: lax
          files: ["**/test/e2e/**", "!**/test/e2e/compat/**"]
          deny: [{pkg: github.com/coordsvc/coordsvc/internal}]
        packages-without-a-rule:
          list-mode: lax
          deny: &ours [{pkg: github.com/coordsvc/coordsvc, desc: see depguard in .golangci.yml}]
          files:
            - "!$test"
            - "!**/internal/{model,model/wire,state,state/table,ports,choice,rules,health,query,elector,consulelector}/*.go"
            - "!**/internal/rules/{peers,takeover,placement,elections,notify,audit,share}/*.go"
            - "!**/internal/{ledger,ledger/keyfile,ledger/file,ledger/consul,ledger/postgres,ledger/kubernetes,transport/kube}/*.go"
            - "!**/internal/{ledger/kv,ledger/etcd,ledger/zookeeper,ledger/redis,transport/redisdial,transport/endpoint}/*.go"
            - "!**/internal/{monitor,monitor/presence,coordinator,coordinator/outbox,cluster,webhook,telemetry}/*.go"
            - "!**/internal/{auth,auth/issuers,auth/author,auth/ratelimit,bus,amqpbus,redisbus,kafkabus}/*.go"
            - "!**/internal/{api,api/contract,web/views,web,agent,app,app/memory}/*.go"
            - "!**/internal/{cli,cli/parse,cli/settings,cli/workercheck,cli/demo}/*.go"
            - "!**/{client,test/engine,test/conformance,deploy/examples/projection,deploy/examples/claims,cmd/coordsvc}/*.go"
        model:
          <<: &only {list-mode: lax, deny: *ours}
          files: ["**/internal/model/*.go", "!$test"]
          allow: [&ranges github.com/coordsvc/coordsvc/internal/model/ranges$,
            &glob github.com/coordsvc/coordsvc/internal/model/glob$]
        state:
          <<: *only
          files: ["**/internal/state/*.go", "!$test"]
          allow: [&model github.com/coordsvc/coordsvc/internal/model$, *ranges,
            github.com/coordsvc/coordsvc/internal/state/table$, &seal github.com/coordsvc/coordsvc/internal/state/seal$,
            &tree github.com/coordsvc/coordsvc/internal/state/tree$]
        state-table:
          <<: *only
          files: ["**/internal/state/table/*.go", "!$test"]
          allow: [*tree]
        ports:
          <<: *only
          files: ["**/internal/ports/*.go", "!$test"]
          allow: [*model]
        memory:
          <<: *only
          files: ["**/internal/app/memory/*.go", "!$test"]
          allow: [*model]
        presence:
          <<: *only
          files: ["**/internal/monitor/presence/*.go", "!$test"]
          allow: [*model, &timers github.com/coordsvc/coordsvc/internal/monitor/timers$]
        wire:
          <<: *only
          files: ["**/internal/model/wire/*.go", "!$test"]
          allow: [*model, &spelling github.com/coordsvc/coordsvc/internal/model/spelling$]
        auth:
          <<: *only
          files: ["**/internal/auth/*.go", "!$test"]
          allow: [*glob, *model]
        auth-issuers:
          <<: *only
          files: ["**/internal/auth/issuers/*.go", "!$test"]
          allow: [&auth github.com/coordsvc/coordsvc/internal/auth$, *glob]
        author:
          <<: *only
          files: ["**/internal/auth/author/*.go", "!$test"]
          allow: [*auth, *model]
        ratelimit:
          <<: *only
          files: ["**/internal/auth/ratelimit/*.go", "!$test"]
          allow: [*auth]
        contract:
          <<: *only
          files: ["**/internal/api/contract/*.go", "!$test"]
          allow: [*auth]
        kube:
          <<: *only
          files: ["**/internal/transport/kube/*.go", "!$test"]
          allow: [&certs github.com/coordsvc/coordsvc/internal/transport/certs$,
            &throttle github.com/coordsvc/coordsvc/internal/transport/throttle$]
        choice:
          <<: *only
          files: ["**/internal/choice/*.go", "!$test"]
          allow: [*model, &state github.com/coordsvc/coordsvc/internal/state$]
        rules-share:
          <<: *only
          files: ["**/internal/rules/share/*.go", "!$test"]
          allow: [*model, *state]
        rules-peers:
          <<: *only
          files: ["**/internal/rules/peers/*.go", "!$test"]
          allow: [*model, *state, &share github.com/coordsvc/coordsvc/internal/rules/share$]
        rules-takeover:
          <<: *only
          files: ["**/internal/rules/takeover/*.go", "!$test"]
          allow: [*model, *state, &peers github.com/coordsvc/coordsvc/internal/rules/peers$]
        rules-placement:
          <<: *only
          files: ["**/internal/rules/placement/*.go", "!$test"]
          allow: [*model, *state, *ranges, *peers, &takeover github.com/coordsvc/coordsvc/internal/rules/takeover$,
            github.com/coordsvc/coordsvc/internal/choice$, *share]
        rules-elections-and-audit:
          <<: *only
          files: ["**/internal/rules/{elections,audit}/*.go", "!$test"]
          allow: [*model, *state, *share]
        rules-notify:
          <<: *only
          files: ["**/internal/rules/notify/*.go", "!$test"]
          allow: [*model, *state, *glob, *share]
        rules:
          <<: *only
          files: ["**/internal/rules/*.go", "!$test"]
          allow: [*model, *state, &rules github.com/coordsvc/coordsvc/internal/rules] # with all subjects
        health:
          <<: *only
          files: ["**/internal/health/*.go", "!$test"]
          allow: [*model, *state, *rules, *spelling]
        ledger:
          <<: *only
          files: ["**/internal/ledger/*.go", "!$test"]
          allow: [*model, *state, *seal]
        ledger-keyfile:
          <<: *only
          files: ["**/internal/ledger/keyfile/*.go", "!$test"]
          allow: [*seal]
        ledger-file:
          <<: *only
          files: ["**/internal/ledger/file/*.go", "!$test"]
          allow: [&ledger github.com/coordsvc/coordsvc/internal/ledger$]
        ledger-consul:
          <<: *only
          files: ["**/internal/ledger/consul/*.go", "!$test"]
          allow: [*ledger]
        monitor:
          <<: *only
          files: ["**/internal/monitor/*.go", "!$test"]
          allow: [*model, *state, *rules, *ledger,
            &ports github.com/coordsvc/coordsvc/internal/ports$,
            &presence github.com/coordsvc/coordsvc/internal/monitor/presence$, *timers]
        query:
          <<: *only
          files: ["**/internal/query/*.go", "!$test"]
          allow: [*model, *state, *rules, *presence, &monitor github.com/coordsvc/coordsvc/internal/monitor$, *ranges,
            &health github.com/coordsvc/coordsvc/internal/health$]
        outbox:
          <<: *only
          files: ["**/internal/coordinator/outbox/*.go", "!$test"]
          allow: [*model, *state, *rules, *ports, *presence]
        coordinator:
          <<: *only
          files: ["**/internal/coordinator/*.go", "!$test"]
          allow: [*model, *state, *rules, *ledger, *ranges, *ports, *monitor,
            &query github.com/coordsvc/coordsvc/internal/query$,
            &outbox github.com/coordsvc/coordsvc/internal/coordinator/outbox$,
            &author github.com/coordsvc/coordsvc/internal/auth/author$, *seal]
        elector:
          <<: *only
          files: ["**/internal/elector/*.go", "!$test"]
          allow: [*model, *ports, *seal]
        consulelector:
          <<: *only
          files: ["**/internal/consulelector/*.go", "!$test"]
          allow: [*model, *ports, &elector github.com/coordsvc/coordsvc/internal/elector$, *seal]
        ledger-postgres:
          <<: *only
          files: ["**/internal/ledger/postgres/*.go", "!$test"]
          allow: [*ledger, *elector, *throttle]
        endpoint:
          <<: *only
          files: ["**/internal/transport/endpoint/*.go", "!$test"]
          allow: [*certs]
        redisdial:
          <<: *only
          files: ["**/internal/transport/redisdial/*.go", "!$test"]
          allow: [&endpoint github.com/coordsvc/coordsvc/internal/transport/endpoint$]
        ledger-kv:
          <<: *only
          files: ["**/internal/ledger/kv/*.go", "!$test"]
          allow: [*ledger, *elector, *endpoint, *throttle]
        ledger-engines:
          <<: *only
          files: ["**/internal/ledger/{etcd,zookeeper,redis}/*.go", "!$test"]
          allow: [*ledger, *elector, *endpoint, github.com/coordsvc/coordsvc/internal/ledger/kv$,
            &redisdial github.com/coordsvc/coordsvc/internal/transport/redisdial$]
        ledger-kubernetes:
          <<: *only
          files: ["**/internal/ledger/kubernetes/*.go", "!$test"]
          allow: [*ledger, *elector, &kube github.com/coordsvc/coordsvc/internal/transport/kube$]
        bus:
          <<: *only
          files: ["**/internal/bus/*.go", "!$test"]
          allow: [*model, *ports, *endpoint, &wire github.com/coordsvc/coordsvc/internal/model/wire$]
        amqpbus:
          <<: *only
          files: ["**/internal/amqpbus/*.go", "!$test"]
          allow: [*model, *endpoint, &bus github.com/coordsvc/coordsvc/internal/bus$]
        redisbus:
          <<: *only
          files: ["**/internal/redisbus/*.go", "!$test"]
          allow: [*model, *bus, *throttle, *redisdial]
        kafkabus:
          <<: *only
          files: ["**/internal/kafkabus/*.go", "!$test"]
          allow: [*model, *bus, *endpoint]
        conformance:
          <<: *only
          files: ["**/test/conformance/*.go", "!$test"]
          allow: [*model, *ports, *ledger, *bus]
        webhook:
          <<: *only
          files: ["**/internal/webhook/*.go", "!$test"]
          allow: [*model, *state, *rules, *health, *ranges, *spelling]
        cluster:
          <<: *only
          files: ["**/internal/cluster/*.go", "!$test"]
          allow: [*model, *ports, &coordinator github.com/coordsvc/coordsvc/internal/coordinator$,
            &contract github.com/coordsvc/coordsvc/internal/api/contract$, *wire]
        telemetry:
          <<: *only
          files: ["**/internal/telemetry/*.go", "!$test"]
          allow: [*model, *ports, *query, *health]
        api:
          <<: *only
          files: ["**/internal/api/*.go", "!$test"]
          allow: [*model, *state, *coordinator, *query, &webhook github.com/coordsvc/coordsvc/internal/webhook$,
            *auth, *wire, *contract, &cluster github.com/coordsvc/coordsvc/internal/cluster$,
            *spelling, *author, *health,
            &ratelimit github.com/coordsvc/coordsvc/internal/auth/ratelimit$,
            &api-apigen github.com/coordsvc/coordsvc/internal/api/apigen$]
        web-views:
          <<: *only
          files: ["**/internal/web/views/*.go", "!$test"]
          allow: [*model]
        web:
          <<: *only
          files: ["**/internal/web/*.go", "!$test"]
          allow: [*model, *state, *coordinator, *query, *webhook, *auth, *author, *ratelimit, *wire, *ranges,
            *health, *spelling, github.com/coordsvc/coordsvc/docs$,
            &web-views github.com/coordsvc/coordsvc/internal/web/views$,
            &web-static github.com/coordsvc/coordsvc/web/static$]
        client:
          <<: *only
          files: ["**/client/*.go", "!$test"]
          allow: [&client-rest github.com/coordsvc/coordsvc/client/rest$, *ranges,
            &redial github.com/coordsvc/coordsvc/internal/transport/redial$, *certs]
        workercheck:
          <<: *only
          files: ["**/internal/cli/workercheck/*.go", "!$test"]
          allow: [*ranges]
        demo:
          <<: *only
          files: ["**/internal/cli/demo/*.go", "!$test"]
          allow: [&client github.com/coordsvc/coordsvc/client$, *redial]
        agent:
          <<: *only
          files: ["**/internal/agent/*.go", "!$test"]
          allow: [*model, *client, *ranges, &agent-preemption github.com/coordsvc/coordsvc/internal/agent/preemption$,
            &agent-keeper github.com/coordsvc/coordsvc/internal/agent/keeper$]
        test-engine:
          <<: *only
          files: ["**/test/engine/*.go", "!$test"]
          allow: [&test-program github.com/coordsvc/coordsvc/test/program$]
        deploy-examples-projection:
          <<: *only
          files: ["**/deploy/examples/{projection,claims}/*.go", "!$test"]
          allow: [*client]
        settings:
          <<: *only
          files: ["**/internal/cli/settings/*.go", "!$test"]
          allow: [*model, *spelling, *bus, *endpoint, *auth, *webhook, &app github.com/coordsvc/coordsvc/internal/app$,
            &agent github.com/coordsvc/coordsvc/internal/agent$,
            &parse github.com/coordsvc/coordsvc/internal/cli/parse$,
            &ledger-postgres github.com/coordsvc/coordsvc/internal/ledger/postgres$]
        cli-parse:
          <<: *only
          files: ["**/internal/cli/parse/*.go", "!$test"]
          allow: [*spelling]
        cli:
          <<: *only
          files: ["**/internal/cli/*.go", "!$test"]
          allow: [*client, *client-rest, *model, *ranges, *spelling, *app, *agent, *auth, *certs, *ledger,
            *ledger-postgres, github.com/coordsvc/coordsvc/internal/cli/]
        cmd-coordsvc:
          <<: *only
          files: ["**/cmd/coordsvc/*.go", "!$test"]
          allow: [*app, *agent-keeper, *model, *webhook, *query, github.com/coordsvc/coordsvc/internal/telemetry$,
            github.com/coordsvc/coordsvc/internal/api$,
            github.com/coordsvc/coordsvc/internal/cli$, github.com/coordsvc/coordsvc/internal/cli/settings$]
    errcheck:
      exclude-functions:
        - (io.ReadCloser).Close # the body of an answer that was read to its end
    errorlint:
      # %w in every wrap; comparing and asserting through errors.Is and errors.As.
      errorf-multi: true
    spancheck:
      # What hands a span to its caller begins it there.
      extra-start-span-signatures:
        - 'internal/bus\.Core\)\.(sending|processing):opentelemetry'
        - 'internal/api\.API\)\.begin:opentelemetry'
        - 'internal/webhook\.client\)\.beginAttempt:opentelemetry'
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: product code that sleeps cannot be stopped; wait on a timer together with the context
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|NewTimer|NewTicker|Tick)$
          msg: the core takes the time as an argument
        - pattern: ^fmt\.Print(|f|ln)$
          msg: inside internal everything is logged through the injected slog.Logger
        - pattern: ^(log\.(Print|Fatal|Panic).*|slog\.(Debug|Info|Warn|Error|Log|LogAttrs|Default)(Context)?)$
          msg: log through the injected *slog.Logger
        - pattern: ^os\.(Exit|Getenv|LookupEnv|Environ)$
          msg: the environment is read and the process ended only in cmd
        - pattern: ^t\.Skip(|f|Now)$
          msg: a test that cannot run here fails
    gocritic:
      enabled-tags: [diagnostic, performance, style]
      disabled-checks:
        - evalOrder # every return of two calls is a finding
        - initClause # style only
        - ptrToRefParam # a pointer to a map or an error is how a helper sets one
        - sloppyReassign # style only
        - hugeParam # messages are passed by value on purpose: the core must not share memory with its callers
        - rangeValCopy # as above
        - unnamedResult # names only where they tell something
        - whyNoLint # nolintlint does it
    gosec:
      excludes:
        - G104 # errcheck looks at unchecked errors, with fewer false findings
        - G115 # every conversion between integers is a finding, however near its bounds check
        - G304 # paths come from the operator's settings, never from a request
    govet:
      enable-all: true
      disable:
        - fieldalignment # order of fields is for readers; where bytes count there is a benchmark
        - shadow # `err` in a narrower scope is idiomatic
    lll:
      line-length: 120
      tab-width: 4
    misspell:
      locale: UK
      mode: restricted
      ignore-rules: [dialing, dialed, canceled, canceling, cancelation, license, color, behavior, authorized, unauthorized, serialize, serialized, initialize, initialized, normalize, normalized, center, favor, marshaled, unmarshaled, marshaling, unmarshaling, labeled, signaled, gray, honor, honors, honored]
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      enable-default-rules: false
      rules:
        - name: blank-imports
        - name: bool-literal-in-expr
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: early-return
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments: [sayRepetitiveInsteadOfStutters]
        - name: file-length-limit
          arguments: [{max: 400}]
        - name: identical-branches
        - name: increment-decrement
        - name: indent-error-flow
        - name: modifies-parameter
        - name: optimize-operands-order
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-equal
        - name: unexported-return
        - name: unnecessary-stmt
        - name: unreachable-code
        - name: unused-parameter
        - name: unused-receiver
          disabled: true
        - name: use-any
        - name: var-declaration
        - name: var-naming
          arguments: [[], [], [{skip-package-name-checks: true}]]
        - name: waitgroup-by-value
    sloglint:
      no-mixed-args: true
      static-msg: true
      key-naming-case: snake
      no-global: all
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1020, -ST1021, -ST1022] # these five are revive's package-comments, var-naming and exported
    testifylint:
      enable-all: true
      disable:
        - require-error # assert and return is used on purpose in table loops

  exclusions:
    generated: strict
    rules:
      # A text that people search for stays in one piece.
      - linters: [lll]
        source: '("[^"]{60,}"|`|nolint)'
      - path-except: ^internal/(model|state|rules)/
        linters: [forbidigo]
        text: the core takes the time
      - path: _test\.go$
        linters: [forbidigo]
        text: the core takes the time
      # The program, and our tools, are where text is printed, the environment read and the process ended.
      - path: ^(cmd|internal/tools|test/suite)/
        linters: [forbidigo]
        text: (fmt\.Print|os\.(Exit|Getenv|LookupEnv|Environ))
      # The runner's children are our own tools, and end with it.
      - path: ^test/suite/
        linters: [gosec, noctx]
        text: (G204|exec\.Command)
      # An example is a user's program, and the camera one of its own.
      - path: ^(deploy/examples|test/e2e/tour/camera)/
        linters: [forbidigo]
      # The engines of tests are programs: they are run with the surroundings of the test.
      - path: ^test/engine/
        linters: [forbidigo]
        text: os\.Environ
      - path: ^test/engine/
        linters: [gosec]
        text: G204
      # Tests may read the environment (COORDSVC_KILLS), keep tables in package variables
      # and read or run what they made themselves.
      - path: _test\.go$
        linters: [forbidigo]
        text: os\.(Getenv|LookupEnv|Environ)
      # In a test, time.Sleep moves the clock of a synctest bubble, or waits for a timeout.
      - path: _test\.go$
        linters: [forbidigo]
        text: time\.Sleep
      - path: _test\.go$
        linters: [gochecknoglobals]
      - path: _test\.go$
        linters: [gosec]
        text: G(107|204|301|302|306|404|703|704|705)
      - path: (_test\.go$|^test/conformance/)
        linters: [unparam]
      # A TestMain ends the process.
      - path: _test\.go$
        linters: [forbidigo]
        text: os\.Exit

formatters:
  enable:
    - gofumpt
  settings:
    gofumpt:
      module-path: github.com/coordsvc/coordsvc
      extra:
        group-params: true
        clothe-returns: true
  exclusions:
    generated: strict
