# coordsvc: everything a contributor or CI runs. `make` alone lists it.
#
# scripts/install puts the pinned tools into the user's cache directory, and links them into bin/.
# A target with a comment of one # is not listed: docs/testing.md describes those.

SHELL       := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

BIN   := bin
TOOLS := internal/tools
GO    ?= go

PYTHON_PROGRAMS := $(addprefix ../../,deploy/examples/python test/e2e/compat/testdata test/e2e/testdata \
  test/e2e/clients/testdata/stories test/e2e/clients/testdata/contract test/e2e/faults/testdata test/load/testdata)

# Without paths in them, the packages of all checkouts share Go's build cache. Without the tables that only a debugger
# reads, they compile faster. go-redis takes twice as long if Go inlines its commands into each kind of client.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false '-gcflags=github.com/redis/go-redis/v9=-l -dwarf=false'
export GOFLAGS := $(strip $(BUILD_FLAGS) $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS)))

# Many container images set this. The tests start Python hundreds of times, and each would compile its modules again.
unexport PYTHONDONTWRITEBYTECODE

# The linter's cache has absolute paths. In a shared one, another checkout's findings would escape the exclusions.
export GOLANGCI_LINT_CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/coordsvc/lint$(subst /,-,$(CURDIR))

# A version for `coordsvc version`; outside a git checkout it says so.
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unversioned)
LDFLAGS := -X main.version=$(VERSION)
# The version of all that `make dist` builds: VERSION if it is given, else the commit's tag, else the chart's.
TAG     = $(if $(filter file,$(origin VERSION)),$(shell git describe --tags --exact-match --match 'v*' 2>/dev/null),$(VERSION))
RELEASE = $(or $(TAG:v%=%),$(shell sed -n 's/^version: //p' deploy/helm/coordsvc/Chart.yaml))
# With linux-amd64, it leaves the other platforms out.
PLATFORMS ?= all

FUZZ_SHORT  ?= 5s
FUZZ_LONG   ?= 10m
BENCH_TIME  ?= 2s
BENCH_TURNS ?= 5x
STRESS_TIME ?= 30m
TIERS       ?= engines clients browser race compat
BASE        ?= HEAD~1

##@ Run

.PHONY: run
run: build ## Build and serve on http://127.0.0.1:8080, no settings needed
	$(BIN)/coordsvc serve

.PHONY: demo
demo: build ## A simulated fleet that drains, crashes and takes over; joins `make run`, or starts its own service
	$(BIN)/coordsvc demo --join

.PHONY: cluster
cluster: build ## Three replicas on a real Consul and RabbitMQ, with a simulated fleet unless FLEET=no
	scripts/cluster

.PHONY: storybook
storybook: # Every state of every page from its fixtures, on http://127.0.0.1:8099
	$(GO) test ./internal/web -timeout 0 -storybook 127.0.0.1:8099

# The compiler is faster if it collects less garbage. With 1 GiB, it would be slower on the largest package.
.PHONY: build
build: ## Build the service into bin/
	@test -e $(BIN)/coordsvc || echo 'Compiling coordsvc and its libraries. The first build takes about 4 minutes on two cores.'
	GOGC=$(or $(GOGC),400) GOMEMLIMIT=$(or $(GOMEMLIMIT),2GiB) $(GO) build -ldflags '$(LDFLAGS)' -o $(BIN)/coordsvc ./cmd/coordsvc

.PHONY: dist
dist: ## The release in dist/: archives, deb, rpm, and the clients' packages; VERSION=1.2.3, or the commit's tag
	@[[ '$(RELEASE)' =~ ^[0-9]+\.[0-9]+\.[0-9]+(-(alpha|beta|rc)\.[0-9]+)?$$ ]] || \
	  { echo 'the version $(RELEASE) does not fit all packages; give one such as VERSION=1.2.3 or 1.2.3-rc.1' >&2; exit 2; }
	scripts/install goreleaser cyclonedx-gomod python node
	rm -rf $(BIN)/_staged
	RELEASE=$(RELEASE) PLATFORMS=$(PLATFORMS) REVISION=$$(git rev-parse HEAD)$$(git diff --quiet HEAD || echo +modified) \
	  SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct) COMMITTED=$$(git log -1 --format=%cI) \
	  $(BIN)/goreleaser/bin/goreleaser release --snapshot --clean --timeout 2h
	rm -rf dist/*/ dist/{artifacts.json,config.yaml,metadata.json}
	mv $(BIN)/_staged/packages/* dist

.PHONY: docs
docs: ## The manual as a site with search, in bin/site; a broken link fails it
	scripts/install mkdocs
	NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs/bin/mkdocs build
	@echo 'to read it: python3 -m http.server --bind 127.0.0.1 --directory $(BIN)/site'

##@ Test

# On a developer's machine, a test is left out and listed if a program that it needs is missing. .ci/run forbids that.
SUITE := MAY_LEAVE_OUT=$(or $(MAY_LEAVE_OUT),yes) GOGC=$(or $(GOGC),400) GOMEMLIMIT=$(or $(GOMEMLIMIT),3GiB) $(GO) run ./test/suite

.PHONY: test
test: ## The gate: quick, and the end-to-end tests without an engine; names the tiers to run next
	@$(SUITE) -since '$(BASE)' quick processes

.PHONY: quick core engines clients browser race compat timed
quick: ## The gate's first part: the rules, the unit tests and 32 seeds of the simulation; needs only Go
core: ## What CI runs after test and lint: a fixed sample of each tier, and all of compat
engines: ## Stores, buses and replicas on real PostgreSQL, Consul, Kubernetes, etcd, ZooKeeper, RabbitMQ, Redis and Kafka
clients: ## The packages for Go, Python, TypeScript and Java, and the agent: every story, and random faults
browser: ## The dashboard in Chromium
race: ## The unit tests with the race detector, the slow tests, and 500 seeds
compat: ## Compare with the last release and run beside it, and open what every release has stored
timed: ## Real durations, such as of a handover and a failover; run nothing else meanwhile
quick core engines clients browser race compat timed:
	@$(SUITE) $@

.PHONY: tiers
tiers: ## engines, clients, browser, race and compat; each says what it will install, some with sudo
	@$(SUITE) $(TIERS)

.PHONY: mistakes
mistakes: ## Plant known bugs one at a time; a named test must fail for each
	$(GO) test -tags mistakes -run MistakesAreCaught -count=1 -v -timeout 0 ./test/sim

.PHONY: bench
bench: ## Measure the figures of docs/performance.md
	scripts/install consul postgresql rabbitmq redis-server maven kafka zookeeper kubernetes etcd python \
	  nodejs npm node default-jdk-headless psycopg
	$(GO) test -tags load -run '^$$' -bench . -benchtime $(BENCH_TURNS) -timeout 90m ./test/load

.PHONY: stress
stress: # Repeat TIERS for STRESS_TIME beside busy loops, and count the failures
	@$(SUITE) -stress $(STRESS_TIME) $(TIERS)

.PHONY: pictures
pictures: # A picture of every state of every page, wide and light, narrow and dark, into artefacts/pictures
	scripts/install chromium-headless-shell
	COORDSVC_PICTURES="$$PWD/artefacts/pictures" $(GO) test -tags browser -count=1 -run EveryState ./test/e2e/browser

.PHONY: fuzz-short
fuzz-short: # Every fuzz target for a few seconds
	scripts/fuzz $(FUZZ_SHORT)

.PHONY: fuzz
fuzz: # All fuzz targets, ten minutes in total
	scripts/fuzz --total $(FUZZ_LONG)

.PHONY: sim
sim: # The simulation from 10,000 seeds; SIM_START=N SIM_SEEDS=1 for one again
	export SIM_START=$${SIM_START:-1} SIM_SEEDS=$${SIM_SEEDS:-10000}; echo "SIM_START=$$SIM_START SIM_SEEDS=$$SIM_SEEDS"; \
	  SIM_MINUTES=$${SIM_MINUTES:-60} $(GO) test -count=1 -timeout 0 ./test/sim

.PHONY: teams
teams: # 500 random teams in virtual time; TEAM_START=N TEAM_SEEDS=1 for one again
	cd test/sim/teams && TEAM_SEEDS=$${TEAM_SEEDS:-500} $(GO) test -timeout 0
	SIM_START=$${TEAM_START:-1} SIM_SEEDS=$$((2 * $${TEAM_SEEDS:-500})) $(GO) test -timeout 0 -run RandomBadDeploys ./test/sim

.PHONY: crash
crash: # kill -9 at 200 random instants under load, in 200 folds of the embedded store, and of 100 leaders each on Consul and PostgreSQL
	scripts/services install consul postgres
	COORDSVC_KILLS=200 $(GO) test -count=1 -v -run KillInAFold ./internal/ledger/file
	COORDSVC_KILLS=200 $(GO) test -timeout 30m -count=1 -v -run 'KillAtRandom|KilledLeaders' -tags e2e,engines ./test/e2e

.PHONY: chaos
chaos: # The timed tier in full: ten failovers of each kind, a minute of outage; and engines of three nodes
	COORDSVC_FULL=1 $(SUITE) timed
	COORDSVC_FULL=1 TIMED=yes $(GO) test -count=1 -p 1 -run 'LossOfANode|DeadFollower' -tags engines,chaos ./internal/amqpbus ./internal/bus/kafkabus
	COORDSVC_FULL=1 TIMED=yes $(GO) test -timeout 40m -count=1 -v -parallel 1 -run OnEachEngine -tags e2e,engines,chaos ./test/e2e
	COORDSVC_FULL=1 $(GO) test -timeout 30m -count=1 -v -parallel 1 -run 'Nginx|FortyWorkers|WithoutRabbitMQ' -tags e2e,engines ./test/e2e

.PHONY: faults
faults: # All clients under random faults, from 20 seeds, and planted defects; FAULTS_START=N FAULTS_SEEDS=1 for one again
	scripts/install nodejs npm default-jdk-headless haproxy postgresql consul etcd redis-server maven zookeeper node python
	TIMED=yes FAULTS_SEEDS=$${FAULTS_SEEDS:-20} FAULTS_SECONDS=$${FAULTS_SECONDS:-120} \
	  $(GO) test -tags clients,faults -count=1 -v -timeout 0 ./test/e2e/faults

.PHONY: agent-cycles
agent-cycles: # The agent in full: 1,000 starts and stops without a lost signal, a minute of its memory
	COORDSVC_FULL=1 $(GO) test -timeout 20m -count=1 -v -run 'NoSignalIsLost|AgentNeedsLittleMemory' -tags e2e ./test/e2e

.PHONY: bench-versus
bench-versus: # coordsvc beside Kafka's consumer groups, etcd's leases, Consul's TTL checks and a polled table
	scripts/services install kafka etcd consul
	scripts/install postgresql psycopg
	$(GO) test -tags load -run '^$$' -bench Table -benchtime 1x ./test/load
	$(GO) test -tags load -run '^$$' -bench . -benchtime 1x -timeout 60m ./test/load/versus

.PHONY: bench-parts
bench-parts: # Benchmark the coordinator, the store and the API separately
	$(GO) test -run '^$$' -bench . -benchtime $(BENCH_TIME) -benchmem ./internal/...

.PHONY: release-check
release-check: kubernetes-check spring-check dist-test compose-check postgres-versions fuzz-short ## Before a release: archives, manifests, Spring Boot, Compose, other versions of PostgreSQL

.PHONY: postgres-versions
postgres-versions: # The tests of PostgreSQL on conda-forge's oldest and newest; needs micromamba
	scripts/services install postgres consul
	for version in 9.5 18; do \
	  prefix=/tmp/coordsvc-postgresql-$$version; \
	  [[ -x $$prefix/bin/postgres ]] || micromamba create -y -q -p $$prefix -c conda-forge postgresql=$$version; \
	  export POSTGRES_BIN=$$prefix/bin; \
	  $(GO) test -tags engines -count=1 -parallel 8 ./internal/ledger/postgres; \
	  $(GO) test -tags e2e,engines -count=1 -parallel 8 -run 'Postgres|Standby.*Behind|Privileges' ./test/e2e; \
	done

.PHONY: compose-check
compose-check: # Check docker-compose.yml, the balancer's configuration and the Dockerfile
	scripts/install haproxy golangci-lint
	cd $(TOOLS)/compose && "$$OLDPWD/$(BIN)/golangci-lint" run ./...
	$(GO) -C $(TOOLS)/compose test -shuffle=on -timeout 20m ./...

.PHONY: kubernetes-check
kubernetes-check: # The manifests, the guide, rollouts and failovers on a real control plane
	scripts/install postgresql openssl procps curl jq consul kubernetes kubernetes-tools golangci-lint
	cd $(TOOLS)/kubernetes && "$$OLDPWD/$(BIN)/golangci-lint" run ./...
	$(GO) -C $(TOOLS)/kubernetes test -shuffle=on -count=1 -parallel 3 -timeout 30m ./...
	TIMED=yes $(GO) test -tags e2e,engines,kubernetes -count=1 -v -timeout 30m -run OnKubernetes ./test/e2e

.PHONY: spring-check
spring-check: # Applications on Spring Boot 3 and 4 use the built jars, and hand over in time, also on virtual threads
	scripts/install default-jdk-headless maven curl
	$(GO) test -tags clients,spring -count=1 -v -timeout 20m -run SpringBoot ./test/e2e/clients

.PHONY: dist-test
dist-test: # Build one platform's release twice, compare it, and install and run each artefact
	scripts/install golangci-lint rpm kubernetes-tools
	cd $(TOOLS)/dist && "$$OLDPWD/$(BIN)/golangci-lint" run ./...
	$(GO) -C $(TOOLS)/dist test -shuffle=on -count=1 -timeout 30m ./...

.PHONY: dist-check
dist-check: # The same for every platform, without a shared build cache; runs arm64 with QEMU
	scripts/install qemu-user-static rpm kubernetes-tools
	COORDSVC_FULL=1 $(GO) -C $(TOOLS)/dist test -shuffle=on -count=1 -timeout 60m ./...

##@ Keep clean

.PHONY: lint lint-go lint-python lint-generated lint-contract lint-shell lint-site
lint: lint-go lint-python lint-generated ## golangci-lint, ruff and mypy; fails if a generated file is out of date

lint-go:
	scripts/install golangci-lint
	$(BIN)/golangci-lint run ./...

lint-python: # Also part of clients
	scripts/install python
	cd clients/python && PATH="$$OLDPWD/$(BIN)/python/bin:$$PATH" && ruff check -q . $(PYTHON_PROGRAMS) && \
	  ruff format -q --check && mypy --exclude 'eventsource|_bus|_feed|_fence'

lint-generated:
	scripts/install oapi-codegen templ
	scripts/verify-generated

lint-contract: # The OpenAPI document, and its linter; part of compat
	scripts/install golangci-lint
	cd $(TOOLS) && $(GO) run ./openapilint ../../openapi.yaml && $(GO) test ./... && "$$OLDPWD/$(BIN)/golangci-lint" run ./...

lint-shell: # Part of engines
	scripts/install shellcheck actionlint
	shellcheck --external-sources --source-path=.:SCRIPTDIR:scripts/services.d .ci/run $$(find scripts -type f) \
		deploy/examples/kubernetes/await-rollout deploy/packages/* test/e2e/tour/testdata/stage.sh
	$(BIN)/actionlint/bin/actionlint .github/workflows/*.yml

lint-site: docs # Part of browser
	scripts/install python
	cd clients/python && PATH="$$OLDPWD/$(BIN)/python/bin:$$PATH" && site=../../$(TOOLS)/site && ruff check -q $$site && \
	  ruff format -q --check $$site && mypy --python-executable ../../$(BIN)/mkdocs/bin/python $$site

.PHONY: fmt
fmt: ## Format Go and templ files
	scripts/install golangci-lint templ
	$(BIN)/golangci-lint fmt ./...
	$(BIN)/templ fmt internal/web/views

.PHONY: generate
generate: ## Generate code from openapi.yaml and *.templ, and the reference pages from the code
	scripts/install oapi-codegen templ
	scripts/generate

.PHONY: manual
manual: ## Run the manual's commands, write their output into its pages, and take its pictures
	scripts/install chromium-headless-shell postgresql consul rabbitmq amqp-tools default-jdk-headless node
	$(GO) build -tags browser -o $(BIN)/camera ./test/e2e/tour/camera
	$(GO) test -tags e2e,engines,clients -count=1 -parallel 8 -run TestPage ./test/e2e/tour -update

.PHONY: clean
clean: ## Remove bin/, the linter's cache and Go's test cache; the tools stay in the user's cache directory
	rm -rf $(BIN) "$$GOLANGCI_LINT_CACHE"
	$(GO) clean -testcache

.PHONY: help
help: # List the targets
	@awk 'BEGIN {FS = ":.*##"} \
	  /^##@/ {printf "\n%s\n", substr($$0, 5)} \
	  /^[a-z0-9_-]+:.* ## / {printf "  %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
