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
          files: ["**/internal/{model,failures,state,state/table,state/tree,rules,rules/*}/*.go", "!$test"]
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
          # The test for leaks takes its routes from the routers.
          files: ["**/test/e2e/**", "!**/test/e2e/compat/**", "!**/test/e2e/access_leaks_test.go"]
          deny: [{pkg: github.com/coordsvc/coordsvc/internal}]
        # Six layers, from the bottom. Each may import itself and those below. The sixth is the rest: api, web, app, agent and cli.
        layer-1-data:
          <<: &only {list-mode: lax, deny: [{pkg: github.com/coordsvc/coordsvc, desc: see the layers in docs/architecture.md}]}
          files: ["**/internal/{model,failures,state}/**", "!$test"]
          allow: [&model github.com/coordsvc/coordsvc/internal/model,
            &failures github.com/coordsvc/coordsvc/internal/failures,
            &state github.com/coordsvc/coordsvc/internal/state]
        layer-2-rules:
          <<: *only
          files: ["**/internal/rules/**", "!$test"]
          allow: [*model, *failures, *state,
            &rules github.com/coordsvc/coordsvc/internal/rules]
        layer-3-storage:
          <<: *only
          files: ["**/internal/{ports,transport,ledger,elector,consulelector}/**", "!$test"]
          allow: [*model, *failures, *state, *rules,
            &ports github.com/coordsvc/coordsvc/internal/ports,
            &transport github.com/coordsvc/coordsvc/internal/transport,
            &ledger github.com/coordsvc/coordsvc/internal/ledger,
            &elector github.com/coordsvc/coordsvc/internal/elector,
            &consulelector github.com/coordsvc/coordsvc/internal/consulelector]
        layer-4-leader:
          <<: *only
          files: ["**/internal/{auth,monitor,query,coordinator}/**", "!$test"]
          allow: [*model, *failures, *state, *rules, *ports, *transport, *ledger, *elector, *consulelector,
            &auth github.com/coordsvc/coordsvc/internal/auth,
            &monitor github.com/coordsvc/coordsvc/internal/monitor,
            &query github.com/coordsvc/coordsvc/internal/query,
            &coordinator github.com/coordsvc/coordsvc/internal/coordinator]
        layer-5-adapters:
          <<: *only
          files: ["**/internal/{bus,amqpbus,cluster,webhook,telemetry}/**", "!$test"]
          allow: [*model, *failures, *state, *rules, *ports, *transport, *ledger, *elector, *consulelector, *auth, *monitor, *query, *coordinator,
            &bus github.com/coordsvc/coordsvc/internal/bus,
            &amqpbus github.com/coordsvc/coordsvc/internal/amqpbus,
            &cluster github.com/coordsvc/coordsvc/internal/cluster,
            &webhook github.com/coordsvc/coordsvc/internal/webhook,
            &telemetry github.com/coordsvc/coordsvc/internal/telemetry]
        # Users compile what the public package imports.
        client:
          <<: *only
          files: ["**/client/*.go", "!$test"]
          allow: [github.com/coordsvc/coordsvc/client/rest$, github.com/coordsvc/coordsvc/internal/model/ranges$,
            github.com/coordsvc/coordsvc/internal/transport/redial$, github.com/coordsvc/coordsvc/internal/transport/certs$,
            github.com/coordsvc/coordsvc/internal/model/plaintext$]
    errcheck:
      exclude-functions:
        - (io.ReadCloser).Close # the body of an answer that was read to its end
    errorlint:
      # %w in every wrap; comparing and asserting through errors.Is and errors.As.
      errorf-multi: true
    spancheck:
      # These functions return their span, which the caller must end.
      extra-start-span-signatures:
        - 'internal/bus\.Core\)\.(startSendSpan|startProcessSpan|startSpan):opentelemetry'
        - 'internal/api\.API\)\.startSpan:opentelemetry'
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
