#!/usr/bin/env bash
# Builds the documentation site in SCRATCH/site. A broken link, or a page that mkdocs.yml does not list, is an error.
#
# usage: scripts/site.sh [PROGRAMS]
#   PROGRAMS  the folder with `holdfast-reference`, which writes the JSON Schemas. Without it they are left out.
# SITE_URL is where the site will be served. With REPO_URL, names of source files link to that GitHub repository.
set -euo pipefail
export HOLDFAST_PROGRAMS=${1:+$(realpath "$1")}
cd "$(dirname "$0")/.."
scratch=$(realpath -m "${SCRATCH:-.build}")
tools=$scratch/mkdocs

scripts/python-tools.sh scripts/site/requirements.txt "$tools"
"$tools/bin/mkdocs" build --strict --site-dir "$scratch/site"
