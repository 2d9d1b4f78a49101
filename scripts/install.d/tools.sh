# shellcheck shell=bash disable=SC2034,SC2154 # scripts/install reads from, recipe and inputs, and sets root and out
# The tools of scripts/install; sourced. A recipe runs in the checkout's root, and creates the file or directory $out.

# describe TOOL says where it comes from, how it is made, and of which files. It fails for an unknown name.
describe() {
	local requirements=clients/python/requirements file pinned compat
	pinned=(internal/tools/go.{mod,sum}) compat=(internal/tools/compat/go.{mod,sum}) # after local, Bash 3.2 misreads braces
	from="built with Go" inputs=()
	case $1 in
	gotestsum) recipe=(go_tool . gotest.tools/gotestsum) inputs=("${pinned[@]}") ;;
	templ) recipe=(go_tool . github.com/a-h/templ/cmd/templ) inputs=("${pinned[@]}") ;;
	oapi-codegen) recipe=(go_tool . github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen) inputs=("${pinned[@]}") ;;
	oasdiff) recipe=(go_tool compat github.com/oasdiff/oasdiff) inputs=("${compat[@]}") ;;
	cyclonedx-gomod)
		recipe=(go_tool dist github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod) inputs=(internal/tools/dist/go.{mod,sum})
		;;
	# These two cannot read the packages of a newer Go than the one that built them.
	apidiff) recipe=(go_tool compat golang.org/x/exp/cmd/apidiff "$(go env GOVERSION)") inputs=("${compat[@]}") ;;
	golangci-lint) from="conda-forge, or $from" recipe=(linter 2.16.0 "$(go env GOVERSION)") ;;
	consul)
		from="compiled with Go, which takes about 3 minutes on two cores" recipe=(consul)
		while read -r file; do inputs+=("$file"); done < <(find internal/tools/consul -type f | sort)
		;;
	etcd) recipe=(go_tool etcd go.etcd.io/etcd/server/v3) inputs=(internal/tools/etcd/go.{mod,sum}) ;;
	baseline) inputs=(testdata/released/*/source.tar.gz) && recipe=(baseline "${inputs[0]}") ;;
	python) from=PyPI recipe=(venv "$requirements-dev.txt") inputs=("$requirements-dev.txt") ;;
	mkdocs) from=PyPI inputs=(internal/tools/site/requirements.txt) && recipe=(venv "${inputs[0]}") ;;
	celery) from=PyPI inputs=(test/e2e/testdata/celery/requirements.txt) && recipe=(venv "${inputs[0]}") ;;
	psycopg) from=PyPI inputs=(test/load/testdata/steps/requirements.txt) && recipe=(venv "${inputs[0]}") ;;
	pika) from=PyPI inputs=(internal/amqpbus/testdata/requirements.txt) && recipe=(venv "${inputs[0]}") ;;
	newest-python)
		from="PyPI, and conda-forge" inputs=("$requirements-dev.txt") && recipe=(venv_of 3.15 "${inputs[0]}")
		;;
	eventsource) # it uses orjson, whose wheels for Python 3.15 need glibc 2.39, so .python-version stays at 3.14
		from="PyPI, and conda-forge" inputs=("$requirements"-*.txt)
		recipe=(venv_of "$(<.python-version)" "$requirements-eventsource.txt")
		;;
	generators/python)
		from=PyPI recipe=(python_generator "$(python3 --version)") inputs=(test/e2e/clients/python/requirements.txt)
		;;
	node) from=npm recipe=(node_modules clients/typescript) inputs=(clients/typescript/package*.json) ;;
	generators/typescript)
		from=npm recipe=(node_modules test/e2e/clients/typescript) inputs=(test/e2e/clients/typescript/package*.json)
		;;
	issuer) from=npm inputs=(test/e2e/browser/testdata/issuer/package*.json) && recipe=(node_modules "${inputs[0]%/*}") ;;
	kafka) from="Maven Central" recipe=(jars org.apache.kafka:kafka_2.13:4.4.0) ;;
	zookeeper)
		from="Maven Central" # the server needs two libraries that the client does not
		recipe=(jars org.apache.zookeeper:zookeeper:3.8.4 io.dropwizard.metrics:metrics-core:4.1.12.1 org.xerial.snappy:snappy-java:1.1.10.5)
		;;
	japicmp) from="Maven Central" recipe=(jars com.github.siom79.japicmp:japicmp:1.1.0) ;;
	rabbitmq) from=conda-forge recipe=(conda rabbitmq-server=4.2.5) ;;
	kubernetes) from=conda-forge recipe=(conda kubernetes-server=1.34.3 etcd) ;;
	kubernetes-tools) from=conda-forge recipe=(conda kubernetes-client=1.34.3 kubernetes-helm=4) ;;
	goreleaser) from=conda-forge recipe=(conda goreleaser=2.11.2) ;; # its newest; the makers' own takes too long to compile
	actionlint) from=conda-forge recipe=(conda actionlint=1.7.12) ;;
	*) return 1 ;;
	esac
	[[ ${recipe[0]} != venv ]] || inputs+=(.python-version)
}

# Unoptimised programs compile a third faster. They share the optimised standard library with the service.
unoptimised='-N -l -dwarf=false'
build_quickly() { go -C "$1" build -gcflags="all=$unoptimised" -gcflags=std=-dwarf=false -ldflags=-s -o "$out" "${@:2}"; }

go_tool() { build_quickly "internal/tools/$1" "$2"; }

# linter VERSION GO saves minutes with conda-forge's build, if that was made by the same minor version of Go.
linter() {
	local ready=$out.conda/bin/golangci-lint
	if out=$out.conda conda "golangci-lint=$1" 2>/dev/null && [[ $("$ready" version) == *"built with ${2%.*}."* ]]; then
		ln -s "$ready" "$out"
	else
		GOBIN=${out%/*} go install -ldflags=-s "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$1"
	fi
}

# consul is the last release under the MPL.
consul() {
	local consul=github.com/hashicorp/consul module=internal/tools/consul source=$out.source
	local methods=$source/consul/agent/consul/acl_authmethod.go
	mkdir "$source"
	go -C "$module" mod download "$consul"
	cp -r "$(go -C "$module" list -m -f '{{.Dir}}' "$consul")" "$source/consul"
	chmod -R u+w "$source"
	# Half of all packages are there only to know every message of Envoy, and logins through Kubernetes and AWS.
	rm "$source/consul/agent/xds/z_xds_packages.go"
	grep -v '_ ".*/authmethod/\(kube\|aws\)auth"' "$methods" >"$source/methods"
	mv "$source/methods" "$methods"
	cp "$module"/go.{mod,sum} "$source"
	go mod edit -replace "$consul=$source/consul" "$source/go.mod"
	build_quickly "$module" -modfile "$source/go.mod" .
	rm -rf "$source"
}

# baseline ARCHIVE builds the newest release. It is optimised like the service, because a benchmark compares the two.
baseline() {
	mkdir "$out"
	tar -xzf "$1" -C "$out"
	go -C "$out" build -buildvcs=false -ldflags=-s -o coordsvc ./cmd/coordsvc
}

pip_install() { PIP_ROOT_USER_ACTION=ignore "$1" -m pip install -q --disable-pip-version-check "${@:2}"; }

# Most modules are never imported. Python compiles the others when they are.
venv() {
	python3 -m venv "$out"
	pip_install "$out/bin/python" --no-compile -r "$1"
}

# venv_of VERSION REQUIREMENTS takes that Python from conda-forge if the machine lacks it.
venv_of() {
	(cd / && "python$1" -m venv "$out" 2>/dev/null) || { rm -rf "$out" && conda "python=$1" pip; }
	pip_install "$out/bin/python" --no-compile -r "$2"
}

python_generator() { pip_install python3 --target "$out" -r test/e2e/clients/python/requirements.txt; }

node_modules() {
	mkdir "$out"
	cp "$1"/package*.json "$out"
	(cd "$out" && npm ci --no-audit --no-fund --ignore-scripts --loglevel error >/dev/null)
}

# jars GROUP:ARTIFACT:VERSION... fetches them with their dependencies, and with one simple logger.
jars() {
	local each group artifact version dependencies=
	for each in "$@" org.slf4j:slf4j-simple:1.7.36; do
		IFS=: read -r group artifact version <<<"$each"
		dependencies+="<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$version</version></dependency>"
	done
	cat >"$out.xml" <<-POM
		<project>
		<modelVersion>4.0.0</modelVersion>
		<groupId>coordsvc</groupId><artifactId>services</artifactId><version>1</version>
		<dependencies>$dependencies</dependencies>
		</project>
	POM
	mvn -q -B -f "$out.xml" dependency:copy-dependencies -DexcludeGroupIds=ch.qos.logback -DoutputDirectory="$out"
}

conda() {
	command -v micromamba >/dev/null || { echo "installing $* needs micromamba" >&2 && return 1; }
	with_lock "${out%/*/*}/conda.lock" micromamba create -y -q -p "$out" --override-channels -c conda-forge "$@" >/dev/null
}
