# The two commands of a newcomer are `make run` and `make test`. `make help` lists the others.
SHELL := /bin/bash
export GO ?= go
# go-nvml's deprecation warnings are not ours to fix.
export CGO_CFLAGS ?= -g -O2 -Wno-deprecated-declarations
# What one goal compiles the next finds compiled, and so do the tests that install the program.
# Only a debugger reads DWARF, which costs compiler and linker time. A plain `go build` has it.
export GOFLAGS := -trimpath -gcflags=all=-dwarf=false $(GOFLAGS)
# Builds use a temporary directory of their own: cgo would take a stray nvml.h from a shared
# one. Its name stays the same, as Go reuses a test's result only under the same TMPDIR.
PRIVATE = export TMPDIR="$${TMPDIR:-/tmp}/sluice-$$(id -u)" && mkdir -p -m 700 "$$TMPDIR" && \
  { [ -O "$$TMPDIR" ] || { echo "$$TMPDIR belongs to somebody else; set TMPDIR to another folder"; exit 1; }; } &&
# Tools come from modules of their own, so that the product does not depend on them.
BIN = $(CURDIR)/.tmp/bin
$(BIN)/staticcheck: test/tools/checks/go.sum
	@$(GO) build -C test/tools/checks -o $@ honnef.co/go/tools/cmd/staticcheck
$(BIN)/actionlint: test/tools/actionlint/go.sum
	@$(GO) build -C test/tools/actionlint -o $@ github.com/rhysd/actionlint/cmd/actionlint
$(BIN)/govulncheck: test/tools/vulncheck/go.sum
	@$(GO) build -C test/tools/vulncheck -o $@ golang.org/x/vuln/cmd/govulncheck

.DEFAULT_GOAL = run
.PHONY: $(shell sed -n 's/^\([a-z][a-z-]*\):.*/\1/p' Makefile)

# These targets are the parts of test-all.
PARTS = test-long test-race test-e2e test-browser test-upgrades
.PHONY: $(PARTS)

# Fewer garbage collections save the compiler, the linker and the tests processor time.
build clients packages check compile-tests test test-all test-named $(PARTS) mutate: export GOGC ?= 400

# What npm installs stays until the versions that are pinned change.
WEB = scheduler/web
%/node_modules/.package-lock.json: %/package-lock.json
	@command -v npm >/dev/null || { echo "needs Node.js with npm"; exit 1; }
	cd $* && npm ci --no-audit --no-fund && touch node_modules/.package-lock.json

##@ Run and build

## help: list the targets
help:
	@test/tools/help Makefile

## run: build and start a small cluster in this terminal (needs Go alone; the first build takes minutes)
run: build
	@exec ./sluice dev $(ARGS)

## build: build ./sluice and ./sluice-slurm
build:
	@$(PRIVATE) test/tools/build sluice && CGO_ENABLED=0 test/tools/build sluice-slurm

## clients: the program for laptops, into dist/ (CLIENTS="darwin/arm64 windows/amd64" for some systems)
CLIENTS ?= darwin/arm64 darwin/amd64 windows/amd64 linux/amd64 linux/arm64
OUT ?= dist
clients:
	@$(PRIVATE) for system in $(CLIENTS); do \
	  CGO_ENABLED=0 GOOS=$${system%/*} GOARCH=$${system#*/} $(GO) build -o "$(OUT)/$${system/\//-}/" ./cmd/sluice || exit; done

## packages: a release, into dist/: deb, rpm, Helm chart and its image for ARCHES, archives and images for CLIENTS, checksums (ARCHES=amd64 CLIENTS= for the least)
ARCHES ?= amd64 arm64
packages:
	@$(PRIVATE) OUT="$(OUT)" ARCHES="$(ARCHES)" CLIENTS="$(CLIENTS)" deploy/packages/build

## try-packages: play a rig, a reboot, an upgrade and the removal under systemd, and run the programs (root; needs Debian's debootstrap, systemd-container, qemu-user, unzip, crun and jq)
try-packages:
	@$(PRIVATE) deploy/packages/check

##@ Check a change

## check: the quick check before a merge: formatting, generated files, vet, the mutants' patches and the simulator's campaign
# The generators rewrite files that the compiler reads, so they finish first.
check:
	@failed=0; for goals in "check-format check-generated" "check-vet check-seeds check-patches"; do \
	  $(MAKE) --no-print-directory --keep-going --jobs 2 --output-sync $$goals || failed=1; done; exit $$failed

check-format:
	@files=$$(git ls-files -co --exclude-standard '*.go' ':!*.pb.*' | xargs gofmt -l) && \
	  [ -z "$$files" ] || { echo "check: run gofmt -w" $$files; exit 1; }

check-generated: generate web
	@stale=$$(git status --porcelain --untracked-files=all -- $(WEB)/dist $(WEB)/src/api/types.ts proto) && \
	  [ -z "$$stale" ] || { echo "$$stale"; echo "check: commit what make generate and make web wrote"; exit 1; }

check-vet:
	@$(PRIVATE) $(GO) vet -tags real ./...

check-seeds:
	@$(PRIVATE) $(GO) test -vet=off -timeout 30m $(TESTFLAGS) -run '^TestSeeds$$' ./test/faultsim

# The gate's short tests skip this one, as they run without git.
check-patches:
	@$(PRIVATE) $(GO) test -vet=off ./test/tools/mutants

ESLINT = test/tools/eslint
## lint: staticcheck, eslint, actionlint and shellcheck
# Staticcheck's cache names files by their place, and would serve another checkout's findings.
# It lies outside the checkout, so that a fresh clone in the same place need not analyse every library again.
lint: export STATICCHECK_CACHE = $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/sluice-tests/staticcheck$(CURDIR)
lint: $(BIN)/staticcheck $(BIN)/actionlint $(WEB)/node_modules/.package-lock.json $(ESLINT)/node_modules/.package-lock.json
	@$(PRIVATE) $(BIN)/staticcheck -tags real ./...
	@$(ESLINT)/node_modules/.bin/eslint --config $(ESLINT)/eslint.config.js .
	@$(BIN)/actionlint .github/workflows/*.yaml
	@shellcheck .ci/{run,as-user,skips} test/tools/{ahead,build,deps,faults,fuzz,help,named,stall,test} test/released/tables deploy/packages/{check,machine.sh}

# Not part of .ci/run: it needs the network, and a new advisory would fail an unchanged commit.
## vulncheck: look for known vulnerabilities in the Go code that Sluice calls (asks vuln.go.dev; ARGS="-db URL" for a mirror)
vulncheck: $(BIN)/govulncheck
	@$(PRIVATE) $(BIN)/govulncheck $(ARGS) ./...

##@ Test

# $(call TESTS,FORM,WHAT IT LEAVES OUT) keeps the events and the skipped tests in .tmp.
TESTS = $(PRIVATE) set -o pipefail && mkdir -p .tmp && test/tools/test $(1) $(TESTFLAGS) | \
  tee .tmp/$@.json | $(GO) run ./test/tools/summary .tmp/$@.skips "$(2)"
## test: the short tests and one run of the whole program (needs Go alone)
test:
	@echo "The short tests take about 11 minutes on two cores at 2 GHz after make build. Later runs are quicker."
	@$(call TESTS,short,most end-to-end tests and the long forms (make test-all) and real programs (make test-real))

## test-all: every Go test in full, concurrent packages under the race detector, with upgrades and the reinstallation
test-all: deps generators $(WEB)/node_modules/.package-lock.json
	@$(call TESTS,all,the long campaigns (make faults) and real programs (make test-real))

test-e2e: generators
test-browser: $(WEB)/node_modules/.package-lock.json
$(PARTS): test-%: deps
	@$(call TESTS,$*,the other parts of make test-all)

## test-named: the tests NAMES="TestA TestB/case" of PACKAGE=./test/e2e; a missing or skipped one fails
# Jobs under other accounts could not enter the private folder, so the tests of installed clusters use /tmp.
test-named:
	@$(PRIVATE) $(if $(filter ./test/real,$(PACKAGE)),TMPDIR=/tmp) test/tools/named $(PACKAGE) $(NAMES)

# CI fills its own build cache before it lends that to an ordinary user. A test also lists other systems' modules.
compile-tests:
	@$(GO) mod download
	@$(PRIVATE) $(GO) list -export -test ./... >/dev/null

# The generators of clients that TestGeneratedClients runs. Go fetches its own. Where pip cannot
# install Python's, that part of the test skips.
GENERATORS = test/tools/generators
generators: $(GENERATORS)/node_modules/.package-lock.json
	@cmp -s $(GENERATORS)/requirements.txt .tmp/generators/requirements.txt || { python3 -m venv .tmp/generators && \
	  .tmp/generators/bin/pip install -q --retries 0 -r $(GENERATORS)/requirements.txt && cp $(GENERATORS)/requirements.txt .tmp/generators/; } || \
	  echo "generators: openapi-python-client is not installed; its test will skip"

## test-web: the dashboard's unit tests (needs Node.js and npm)
test-web: $(WEB)/node_modules/.package-lock.json
	cd $(WEB) && npm test

## test-real: real PyTorch, Slurm clients and others on Sluice (needs micromamba and Node.js; ARGS="-all -stops 100" for every program and more stops)
test-real: $(WEB)/node_modules/.package-lock.json
	@$(PRIVATE) TMPDIR=/tmp $(GO) test -tags real -vet=off -count=1 -timeout 0 -v $(TESTFLAGS) ./test/real -args $(ARGS)

## race: the whole program once more, each of its processes under the race detector (10 minutes)
race: deps
	@$(PRIVATE) $(GO) test -race -count=1 -timeout 60m $(TESTFLAGS) ./test/e2e ./cmd/sluice

## test-gpu: the checks of `sluice agent check` and the conformance suite on this machine's NVIDIA GPUs; REPORT=FILE keeps the report
test-gpu:
	@$(PRIVATE) SLUICE_TEST_GPU=1 SLUICE_GPU_REPORT="$(abspath $(REPORT))" $(GO) test -count=1 -v -run '^TestRealGPU$$' ./agent/device/nvml

# Not part of test: it needs root, downloads a Debian and, without KVM, emulates
# its processor for half an hour.
## test-vm: install the units in a virtual machine with systemd and cgroups of version 2, reboot and reset it
test-vm:
	@$(PRIVATE) test/tools/vm/run

# What the tests use of Debian: gcc for the race detector and NVML, chromium for
# the page, procps to look at processes, clp to judge linear programs, crun for
# containers, docker-registry for their images, e2fsprogs for a file system that
# can be frozen, strace to end a program at one of its writes, systemd to read units,
# prometheus to read metrics, alerts and boards, mosquitto to carry a meter's readings,
# etcd and PostgreSQL as companies have them, nginx to stand before the page,
# iproute2 for networks of the tests' own, openssl, python3 and git for the manual's commands,
# shellcheck for make lint.
# LibreOffice recalculates the workbook of a conversion.
DEBIAN_GATE = gcc libc6-dev chromium procps etcd-server iproute2 git shellcheck
DEBIAN = $(DEBIAN_GATE) libreoffice-calc-nogui coinor-clp crun docker-registry e2fsprogs strace systemd prometheus mosquitto \
  postgresql pgbouncer nginx-light openssl python3
## deps: install what the tests need (Debian, as root; NO_DEPS=1 declines)
deps:
	@test/tools/deps $(DEBIAN)

gate-deps:
	@test/tools/deps $(DEBIAN_GATE)

##@ Search for faults

## faults: play the fault campaigns (SEEDS=10000 SCHEDULES=50000 WINDOWS=200 KILLS=20 ROUNDS=85 HANGS=5 CRASHES=50 PREEMPTIONS=1000 ORDERS=1000 ENDS=1000, or FOR=60m)
faults: deps
	@$(PRIVATE) test/tools/faults

## maintenance: replace, move, restore and rescue servers over slow links, and count the lost files (SERIES=20)
maintenance:
	@$(PRIVATE) $(GO) test ./scheduler -run 'TestMaintenanceLosesNothing$$' -v -count=1 -timeout 0 -parallel 4 -series $(or $(SERIES),20)

## simulate: let seeds draw whole clusters, and judge them (FOR=10m; SEED=1 is the first)
simulate:
	@$(PRIVATE) $(GO) test ./test/faultsim -run 'TestSeeds$$' -v -count=1 -timeout 0 -for $(or $(FOR),10m) -seed $(or $(SEED),1)

## twins: play seeded days of faults with Sluice and without, and compare their nets (DAYS=50; SEED=1 is the first)
twins:
	@$(PRIVATE) $(GO) test ./test/faultsim -run 'TestTwinDays$$' -v -count=1 -timeout 0 -twins $(or $(DAYS),50) -seed $(or $(SEED),1)

## soak: run a hall of 50 agents with a fault a minute (FOR=8h), and see that nothing grows or breaks
soak: deps
	@$(PRIVATE) TMPDIR=/tmp $(GO) test ./test/e2e -run 'TestSoak$$' -v -timeout 0 -args -soak $(or $(FOR),8h)

## soak-light: run a job every 3 s on a tenth of a core (FOR=60m), and see that the server's memory stays level
soak-light: deps
	@$(PRIVATE) TMPDIR=/tmp $(GO) test ./test/e2e -run 'TestSoakLight$$' -v -timeout 0 -args -soak $(or $(FOR),60m)

## stalls: the short tests, frozen again and again for STALL=1.5 seconds, to find those that need a quick machine
stalls:
	@$(MAKE) --no-print-directory test TESTFLAGS="-count=1 -exec $(CURDIR)/test/tools/stall"

## ahead: make GOAL=test with a clock that is MONTHS=14 ahead, to find what depends on the date (compiles everything again)
ahead:
	@test/tools/ahead $(or $(MONTHS),14) $(MAKE) --no-print-directory $(or $(GOAL),test)

## properties: the property tests with new random cases, CHECKS=1000 each; make test draws the same ones every time
properties:
	@$(PRIVATE) RAPID_CHECKS=$(or $(CHECKS),1000) $(GO) test -count=1 -timeout 0 $$(git grep -l pgregory.net/rapid -- '*_test.go' | xargs dirname | sort -u | sed 's|^|./|')

## fuzz: feed every parser what nobody expects, FOR=30s each; what breaks one is kept as its test's new case
fuzz:
	@$(PRIVATE) test/tools/fuzz

## mutants: break the committed program on purpose, one rule at a time, and see a test go red
mutants:
	@$(PRIVATE) $(GO) run ./test/tools/mutants $(MUTANTS)

## mutate: draw N=40 random mutants from RANGE=main.. and PACKAGES, and report those that the short tests miss (SEED repeats a draw, ONLY a mutant)
mutate:
	@$(PRIVATE) $(GO) run ./test/tools/mutate -range "$(RANGE)" -n $(or $(N),40) -seed $(or $(SEED),0) -only "$(ONLY)" $(ARGS) $(or $(PACKAGES),$(if $(RANGE),./...,$(RULES)))
# RULES hold the rules of money, safety and rights. Without RANGE and PACKAGES, the draw is from all their lines.
RULES = ./agent/{guest,reconcile,device/supervise} ./workload/payout ./scheduler/auth/... ./scheduler/model/{ledger,state,tariff} \
  ./scheduler/decision/{admission,headroom,leader,nodeplan,planner,scaling} ./scheduler/report/{proof,settle}

##@ Measure

BENCH = $(GO) test -run '^$$' -bench
## bench: the figures of decision, log, agent and a running cluster
bench: build
	@$(PRIVATE) $(BENCH) '^Benchmark(Solve1k|Solve10k|Warm10k|Hold10k)$$' ./scheduler/decision/decide/solve && \
	$(BENCH) '^BenchmarkPropose$$//clients=64$$' ./scheduler/store/raftlog && \
	$(BENCH) '^BenchmarkStart$$' -benchtime 20x ./agent && \
	$(BENCH) '^BenchmarkAgentMemory$$' -benchtime 3x ./agent && \
	$(GO) run ./test/bench -sluice ./sluice $(ARGS)

## bench-hall: how long a hall of a thousand emulated miners takes to obey; ARGS="-miners 200" for fewer
bench-hall: build
	@$(PRIVATE) $(GO) run ./test/bench -sluice ./sluice -only hall $(ARGS)

## bench-scale: a million devices, 10,000 agents and the first page, on all processors (needs chromium and 6 GB; ROWS=solver,file,memory,whole,agents,steady,page for some)
bench-scale: build
	@$(PRIVATE) TMPDIR=/tmp $(GO) run ./test/bench -sluice ./sluice -only scale $(if $(ROWS),-rows $(ROWS)) $(ARGS)

## bench-answers: replays, conversions, previews and a round at up to 100 MW, on the inputs in SLUICE_DATA (ROWS=week-1,preview-5 for some; OLD=FILE adds another program)
bench-answers: build
	@$(PRIVATE) $(GO) run ./test/bench -sluice ./sluice -only answers $(if $(ROWS),-rows $(ROWS)) $(if $(OLD),-old $(OLD)) $(ARGS)

## bench-slurm: the commands of Slurm beside Debian's own, in turn, as ratios (root; ARGS="-slurm-waiting 1000" for fewer jobs)
bench-slurm: build
	@command -v slurmctld >/dev/null || test/tools/deps slurmctld slurmd slurm-client munge || true
	@$(PRIVATE) $(GO) run ./test/bench -sluice ./sluice -only slurm $(ARGS)

## bench-data: uploads of data sets into SeaweedFS beside rclone, with bytes sent again and memory (root; needs micromamba and 65 GB of disk)
bench-data:
	@set -o pipefail; TMPDIR=/tmp $(GO) test -tags real -vet=off -count=1 -timeout 0 -v -run '^TestData(Memory|Speed)$$' ./test/real -args -all | \
	  sed -uE '/^ *(=== RUN|--- PASS|PASS|ok)/d; s/^ *figure: //'

## replay: the gain over a hall without Sluice, on the recorded series in SLUICE_DATA (ROWS=quota,peak for some rows; ROWS=year times 10,000 devices; ARGS="-seeds 2" for a trial)
replay:
	@$(PRIVATE) $(GO) run ./test/bench/replay $(if $(ROWS),-rows $(ROWS)) $(ARGS)

## bench-queue: waits and net against a queue by arrival, on the recorded jobs in SLUICE_DATA (ROWS=equal,unpriced for some)
bench-queue:
	@$(PRIVATE) $(GO) run ./test/bench/queue $(if $(ROWS),-rows $(ROWS))

## headline: the README's gains, on the recorded jobs and requests in SLUICE_DATA
headline: build
	@$(PRIVATE) test/bench/headline ./sluice

##@ Generate

## web: check the dashboard's types and rebuild it (needs Node.js and npm)
web: $(WEB)/node_modules/.package-lock.json
	cd $(WEB) && npm run build

## screenshots: draw every page light, dark, wide and phone, with a busy fleet and an empty one, into SHOTS, and have axe check each (PAGES=money,power for some)
SHOTS ?= $(CURDIR)/.tmp/screenshots
screenshots: deps $(WEB)/node_modules/.package-lock.json
	@$(PRIVATE) $(GO) test ./test/e2e -run '^TestPages$$' -count=1 -timeout 20m -v -args -shots "$(SHOTS)" $(if $(PAGES),-pages $(PAGES))
	@echo "the pictures are in $(SHOTS)"

## pictures: renew the pictures of the README and the manual from the demo (needs Chromium)
pictures:
	@$(PRIVATE) $(GO) test ./test/e2e -run '^TestTheDemoFillsEveryPage$$' -count=1 -args -pictures "$(CURDIR)/docs/images"

## reference: rewrite the manual's generated pages and tables from the code, and record new CSV columns
reference:
	@$(PRIVATE) UPDATE=1 $(GO) test -vet=off ./scheduler/api ./scheduler/api/rest ./cmd/sluice ./test/docs -run 'CSVColumns|ReasonsPage|ConditionsPage|TestThePages|RESTPage|MetricsPage|CommandsPage|DevicesDoc'

## generate: rebuild the generated code
generate:
	@$(PRIVATE) GOBIN=$(BIN) $(GO) install -C test/tools/buf tool && cd proto && export PATH="$(BIN):$$PATH" && buf lint && buf generate
	@sed -i 's/^\([Pp]ackage\) sluicev1/\1 gateway/' proto/gateway/*.pb.gw.go # the generator takes no name for the package
