# A strict set, each linter here because it finds bugs or keeps a convention of this code base.
# A finding is fixed, or silenced on its line with `//nolint:linter // reason`; nothing is silenced wholesale.
version: "2"

run:
  allow-serial-runners: true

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
      # The program, and our tools, are where text is printed, the environment read and the process ended.
      - path: ^(cmd|internal/tools)/
        linters: [forbidigo]
        text: (fmt\.Print|os\.(Exit|Getenv|LookupEnv|Environ))
      # An example is a user's program.
      - path: ^deploy/examples/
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
      # In a test time.Sleep moves the clock of a synctest bubble; arch_test.go sees to it that it is nowhere else.
      - path: _test\.go$
        linters: [forbidigo]
        text: time\.Sleep
      - path: _test\.go$
        linters: [gochecknoglobals]
      - path: _test\.go$
        linters: [gosec]
        text: G(107|204|301|302|306|404|703|704|705)
      - path: (_test\.go$|^internal/conformance/)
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
