#!/usr/bin/env bash
# Runs every benchmark and every measure once, and fails when one cannot run. `tests/run.sh --all` calls it after the
# build. Its output goes to artifacts/.
set -euo pipefail
DOTNET_BENCHMARKS_NO_BUILD=1 exec "$(dirname "$0")/run.sh" dry
