# coordsvc: everything a contributor or CI runs. `make` alone lists it.
#
# A machine needs Go and make. Pinned tools go into bin/. scripts/install-test-deps installs system packages.

SHELL       := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

BIN   := bin
TOOLS := internal/tools
GO    ?= go

SUITE    := $(BIN)/suite $(BIN)/gotestsum
RELEASED := $(patsubst testdata/%,$(BIN)/%/coordsvc,$(wildcard testdata/released/*))

PYTHON_PROGRAMS := $(addprefix ../../,deploy/examples/python test/e2e/compat/testdata test/e2e/testdata \
  test/e2e/clients/testdata/stories test/e2e/faults/testdata test/load/testdata)

# Without paths in them, the packages of all checkouts share Go's build cache. Without the tables that only a debugger
# reads, they compile faster.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(strip $(BUILD_FLAGS) $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS)))

# Many container images set this. The tests start Python hundreds of times, and each would compile its modules again.
unexport PYTHONDONTWRITEBYTECODE

# For programs that only the tests run. They compile a third faster, and share the optimised standard library.
UNOPTIMISED := -N -l -dwarf=false

# The linter's cache has absolute paths. In a shared one, another checkout's findings would escape the exclusions.
export GOLANGCI_LINT_CACHE := $(CURDIR)/$(BIN)/lint-cache$(subst /,-,$(CURDIR))

# A version for `coordsvc version`; outside a git checkout it says so.
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unversioned)
LDFLAGS := -X main.version=$(VERSION)

FUZZ_SHORT  ?= 5s
FUZZ_LONG   ?= 10m
BENCH_TIME  ?= 2s
BENCH_TURNS ?= 5x
STRESS_TIME ?= 30m

##@ Run

.PHONY: run
run: build ## Build and serve on http://127.0.0.1:8080, no settings needed
	$(BIN)/coordsvc serve

.PHONY: demo
demo: build ## A simulated fleet that drains, crashes and takes over; joins `make run`, or starts its own service
	$(BIN)/coordsvc demo --join $(addprefix --listen=,$(COORDSVC_LISTEN))

.PHONY: demo-python
demo-python: build ## The service and five Python workers that are rolled out again and again
	PYTHONPATH=clients/python/src python3 clients/python/examples/rollout.py --coordsvc $(BIN)/coordsvc $(addprefix --listen=,$(COORDSVC_LISTEN))

.PHONY: cluster
cluster: build test-deps ## Three replicas on a real Consul and RabbitMQ, with a simulated fleet spread over them
	scripts/cluster

.PHONY: storybook
storybook: ## Every state of every page from its fixtures, on http://127.0.0.1:8099
	$(GO) test ./internal/web -timeout 0 -storybook 127.0.0.1:8099

.PHONY: build
build: ## Build the service into bin/
	$(GO) build -ldflags '$(LDFLAGS)' -o $(BIN)/coordsvc ./cmd/coordsvc

.PHONY: dist
dist: ## Archives for linux and darwin and the Python and Java packages in dist/, with checksums and bills of materials, reproducible
	scripts/dist dist
	scripts/install-python
	cd clients/python && ../../$(BIN)/python/bin/python -m hatchling build -d ../../dist
	scripts/dist-java dist
	cd dist && sha256sum coordsvc-* >>SHA256SUMS

##@ Test

.PHONY: quick
quick: ## The unit tests that a change affects, and a few seeds; needs only Go, and takes about a minute
	SIM_SEEDS=8 SIM_MINUTES=6 $(GO) test -vet=off -parallel 8 -skip AMillion ./...

.PHONY: test
test: export MAY_LEAVE_OUT ?= yes
test: export GOGC ?= 400
test: export GOMEMLIMIT ?= 3GiB
test: ## Install what the tests need, and run them with lint and compat; lists what this machine had to leave out
	@# The packages install beside the first build. The other builds then share its standard library.
	-$(MAKE) --no-print-directory -k -j2 test-packages compile
	-$(MAKE) --no-print-directory -k -j3 test-deps-built tools $(SUITE)
	$(MAKE) --no-print-directory -s $(SUITE)
	$(BIN)/suite

.PHONY: compile
compile:
	$(GO) build ./...

.PHONY: test-all
test-all: test kubernetes-check spring-check dist-test compose-check postgres-versions fuzz-short ## Those, and the tests of releases and manifests

.PHONY: unit
unit: $(SUITE) ## Unit tests in random order, with the race detector where there are goroutines
	$(BIN)/suite unit sim-race pure scale tools

.PHONY: integration
integration: test-deps $(SUITE) ## Tests on a real PostgreSQL, Consul, RabbitMQ and promtool
	$(BIN)/suite integration

.PHONY: e2e
e2e: test-deps $(SUITE) ## End-to-end tests: the real binary, a real browser, a real Prometheus
	$(BIN)/suite buses e2e browser clients java compat

.PHONY: compat
compat: test-deps ## Compare with the releases in testdata/released: contract, packages, settings, chart, metrics, events, stores, upgrades
	$(GO) test -tags e2e -count=1 -parallel 6 -run '^TestCompat' ./test/e2e ./test/e2e/compat

.PHONY: postgres-versions
postgres-versions: test-deps ## The tests of PostgreSQL on conda-forge's oldest and newest; needs micromamba
	for version in 9.5 18; do \
	  prefix=/tmp/coordsvc-postgresql-$$version; \
	  [[ -x $$prefix/bin/postgres ]] || micromamba create -y -q -p $$prefix -c conda-forge postgresql=$$version; \
	  POSTGRES_BIN=$$prefix/bin $(GO) test -tags integration -count=1 -parallel 8 ./internal/ledger/postgres; \
	  POSTGRES_BIN=$$prefix/bin $(GO) test -tags e2e -count=1 -parallel 8 -run 'Postgres|Standby.*Behind|Privileges' ./test/e2e; \
	done

.PHONY: stress
stress: test-deps $(SUITE) ## Repeat the tests on engines and in the browser for STRESS_TIME under CPU load, and count the failures
	$(BIN)/suite -stress $(STRESS_TIME) integration buses e2e browser

.PHONY: pictures
pictures: test-deps ## A picture of every state of every page, wide and light, narrow and dark, into artefacts/pictures
	COORDSVC_PICTURES=$(CURDIR)/artefacts/pictures $(GO) test -tags e2e -count=1 -run EveryState ./test/e2e/browser

.PHONY: compose-check
compose-check: test-deps $(BIN)/golangci-lint ## Check docker-compose.yml, the balancer's configuration and the Dockerfile; the first run builds BuildKit
	cd $(TOOLS)/compose && $(CURDIR)/$(BIN)/golangci-lint run ./...
	$(GO) -C $(TOOLS)/compose test -shuffle=on -timeout 20m ./...

.PHONY: kubernetes-check
kubernetes-check: test-packages $(BIN)/golangci-lint ## The manifests, the guide, rollouts and failovers on a real control plane; needs micromamba
	scripts/services call kubernetes tools
	cd $(TOOLS)/kubernetes && $(CURDIR)/$(BIN)/golangci-lint run ./...
	$(GO) -C $(TOOLS)/kubernetes test -shuffle=on -count=1 -parallel 3 -timeout 30m ./...
	COORDSVC_FULL=1 $(GO) test -tags e2e,kubernetes -count=1 -v -timeout 30m -run OnKubernetes ./test/e2e

.PHONY: spring-check
spring-check: test-packages $(BIN)/java21/bin/java ## Applications on Spring Boot 3 and 4 use the built jars, and hand over in time, also on virtual threads; needs micromamba
	$(GO) test -tags e2e,spring -count=1 -v -timeout 20m -run SpringBoot ./test/e2e/clients

.PHONY: dist-test
dist-test: $(BIN)/golangci-lint ## Build one platform's archive twice, compare and run it, and check the systemd unit
	cd $(TOOLS)/dist && $(CURDIR)/$(BIN)/golangci-lint run ./...
	$(GO) -C $(TOOLS)/dist test -shuffle=on -count=1 -timeout 15m ./...

.PHONY: dist-check
dist-check: ## The same for every platform, without a shared build cache
	COORDSVC_FULL=1 $(GO) -C $(TOOLS)/dist test -shuffle=on -count=1 -timeout 60m ./...

.PHONY: fuzz-short
fuzz-short: ## Every fuzz target for a few seconds
	scripts/fuzz $(FUZZ_SHORT)

.PHONY: fuzz
fuzz: ## All fuzz targets, ten minutes in total
	scripts/fuzz --total $(FUZZ_LONG)

.PHONY: sim
sim: ## Replicas, store and workers in virtual time with faults, from 10,000 seeds; SIM_START=N SIM_SEEDS=1 for one again
	SIM_SEEDS=$${SIM_SEEDS:-10000} $(GO) test -count=1 -timeout 60m ./test/sim

.PHONY: mistakes
mistakes: ## Plant known bugs one at a time; the simulation must catch each
	$(GO) test -tags mistakes -run MistakesAreCaught -count=1 -v -timeout 30m ./test/sim

.PHONY: crash
crash: test-deps ## kill -9 at 200 random instants under load, and of 100 leaders each on Consul and PostgreSQL; nothing acknowledged may be lost
	COORDSVC_KILLS=200 $(GO) test -timeout 30m -count=1 -v -run Kill -tags e2e ./test/e2e/...

.PHONY: chaos
chaos: test-deps ## End to end in full, one test after the other: twenty stops, ten kills, a minute of outage; fails if a time misses its target
	COORDSVC_FULL=1 $(GO) test -timeout 60m -count=1 -v -parallel 1 -tags e2e ./test/e2e
	COORDSVC_FULL=1 $(GO) test -count=1 -p 1 -run 'LossOfAQueuesNode|DeadFollower' -tags integration,chaos ./internal/amqpbus ./internal/kafkabus

.PHONY: faults
faults: test-deps ## All clients against three replicas under random faults, from 20 seeds, and planted defects; FAULTS_START=N FAULTS_SEEDS=1 for one again
	COORDSVC_FULL=1 FAULTS_SEEDS=$${FAULTS_SEEDS:-20} FAULTS_SECONDS=$${FAULTS_SECONDS:-120} \
	  $(GO) test -tags e2e,faults -count=1 -v -parallel 4 -timeout 0 ./test/e2e/faults

.PHONY: agent-cycles
agent-cycles: ## The agent in full: 1,000 starts and stops without a lost signal, a minute of its memory
	COORDSVC_FULL=1 $(GO) test -timeout 20m -count=1 -v -run 'NoSignalIsLost|AgentNeedsLittleMemory' -tags e2e ./test/e2e

.PHONY: bench
bench: test-deps ## Heartbeats/s against a bare net/http server and through another replica, bytes a peer, times from timeout to webhook, of a mass event, of a start, and beside a group in trouble
	$(GO) test -tags load -run '^$$' -bench . -benchtime $(BENCH_TURNS) -timeout 90m ./test/load

.PHONY: bench-dashboard
bench-dashboard: ## The dashboard with 10,000 peers at 2,000 heartbeats/s: pages, and what 200 open dashboards cost; fails if a target is missed
	$(GO) test -tags load -run '^$$' -bench 'Page$$|Dashboards' -benchtime $(BENCH_TURNS) -timeout 15m ./test/load

.PHONY: bench-versus
bench-versus: test-deps ## coordsvc beside Kafka's consumer groups: SIGTERM, kill -9, a frozen worker, moves in a rollout
	$(GO) test -tags load -run '^$$' -bench . -benchtime 1x -timeout 20m ./test/load/versus

.PHONY: bench-parts
bench-parts: ## Benchmark the coordinator, the store and the API separately
	$(GO) test -run '^$$' -bench . -benchtime $(BENCH_TIME) -benchmem ./internal/...

##@ Keep clean

.PHONY: lint lint-go lint-contract lint-python lint-shell
lint: lint-go lint-contract lint-python lint-shell ## golangci-lint, the OpenAPI document, ruff and mypy, shell scripts

lint-go: $(BIN)/golangci-lint
	$(BIN)/golangci-lint run --build-tags chaos,e2e,faults,integration,kubernetes,lint,load,mistakes,reference,spring ./...
	cd $(TOOLS) && $(CURDIR)/$(BIN)/golangci-lint run ./...

lint-contract: $(BIN)/openapilint
	$(BIN)/openapilint openapi.yaml

lint-python: test-python
	cd clients/python && PATH=$(CURDIR)/$(BIN)/python/bin:$$PATH && ruff check -q . $(PYTHON_PROGRAMS) && ruff format -q --check && \
	  if python -c 'import eventsource' 2>/dev/null; then mypy; else mypy --exclude 'eventsource|_bus|_feed|_fence'; fi

lint-shell:
	for script in .ci/run $$(find scripts -type f); do bash -n "$$script"; done

.PHONY: fmt
fmt: $(BIN)/golangci-lint $(BIN)/templ ## Format Go and templ files
	$(BIN)/golangci-lint fmt ./...
	$(BIN)/templ fmt internal/web/views

.PHONY: generate
generate: $(BIN)/oapi-codegen $(BIN)/templ ## Generate HTTP types, routes and the Go client's calls from openapi.yaml, Go from *.templ, and the reference pages of settings, events and errors
	scripts/generate

.PHONY: verify
verify: $(BIN)/oapi-codegen $(BIN)/templ ## Fail when a generated file is not what `make generate` writes
	scripts/verify-generated

.PHONY: clean
clean: ## Remove what was built (tools included) and the test cache
	rm -rf $(BIN)
	$(GO) clean -testcache

##@ Tools

.PHONY: tools
tools: $(BIN)/golangci-lint $(BIN)/oapi-codegen $(BIN)/templ $(BIN)/openapilint ## Build the pinned tools into bin/

.PHONY: test-deps
test-deps: test-packages test-deps-built ## Install what the tests need (a browser, Prometheus, RabbitMQ, …) and build Consul; quick if already done

.PHONY: test-packages
test-packages:
	scripts/install-test-deps || failed=1; scripts/services install rabbitmq kafka $$(command -v micromamba >/dev/null && echo kubernetes); exit $${failed:-0}

.PHONY: test-deps-built
test-deps-built: test-consul test-python $(RELEASED) $(BIN)/oasdiff $(BIN)/apidiff
test-deps-built: $(BIN)/node/node_modules $(BIN)/generators/typescript/node_modules $(BIN)/generators/python

.PHONY: test-consul
test-consul:
	scripts/services install consul

.PHONY: test-python
test-python:
	scripts/install-python

$(BIN)/node/node_modules: $(wildcard clients/typescript/package*.json)
$(BIN)/generators/typescript/node_modules: $(wildcard test/e2e/clients/typescript/package*.json)
$(BIN)/node/node_modules $(BIN)/generators/typescript/node_modules:
	mkdir -p $(@D) && cp $^ $(@D)
	cd $(@D) && npm ci --no-audit --no-fund --ignore-scripts --loglevel error || { rm -rf node_modules; exit 1; }

$(BIN)/generators/python: test/e2e/clients/python/requirements.txt
	rm -rf $@ $@.new
	PIP_ROOT_USER_ACTION=ignore /usr/bin/python3 -m pip install -q --disable-pip-version-check --target $@.new -r $<
	mv $@.new $@

$(BIN)/java21/bin/java:
	micromamba create -y -q -p $(CURDIR)/$(BIN)/java21 -c conda-forge openjdk=21

$(BIN)/released/%/coordsvc: testdata/released/%/source.tar.gz
	rm -rf $(@D) && mkdir -p $(@D) && tar -xzf $< -C $(@D)
	$(GO) -C $(@D) build -buildvcs=false -gcflags='./...=$(UNOPTIMISED)' -ldflags=-s -o coordsvc ./cmd/coordsvc

$(BIN)/oasdiff: PKG := github.com/oasdiff/oasdiff
$(BIN)/apidiff: PKG := golang.org/x/exp/cmd/apidiff
$(BIN)/oasdiff $(BIN)/apidiff: $(TOOLS)/compat/go.mod $(TOOLS)/compat/go.sum
	$(GO) -C $(TOOLS)/compat build -gcflags='all=$(UNOPTIMISED)' -gcflags=std=-dwarf=false -ldflags=-s -o $(CURDIR)/$@ $(PKG)

$(BIN)/golangci-lint: scripts/install-linter
	scripts/install-linter

$(BIN)/gotestsum: PKG := gotest.tools/gotestsum
$(BIN)/oapi-codegen: PKG := github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen
$(BIN)/templ: PKG := github.com/a-h/templ/cmd/templ
$(BIN)/openapilint: PKG := ./openapilint
$(BIN)/openapilint: $(filter-out %_test.go,$(wildcard $(TOOLS)/openapilint/*.go))
$(BIN)/suite: PKG := ./suite
$(BIN)/suite: $(filter-out %_test.go,$(wildcard $(TOOLS)/suite/*.go))

$(BIN)/oapi-codegen $(BIN)/templ $(BIN)/openapilint $(SUITE): $(TOOLS)/go.mod $(TOOLS)/go.sum
	@echo "building $@"
	@$(GO) -C $(TOOLS) build -ldflags=-s -o $(CURDIR)/$@ $(PKG)
	@touch $@

.PHONY: help
help: ## List the targets
	@awk 'BEGIN {FS = ":.*##"} \
	  /^##@/ {printf "\n%s\n", substr($$0, 5)} \
	  /^[a-z0-9_-]+:.*##/ {printf "  %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
