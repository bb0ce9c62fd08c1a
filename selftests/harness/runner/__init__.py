# SPDX-License-Identifier: GPL-2.0-only
"""The modules of selftests/run-all, and of selftests/check-release above it.

table --suites--> jobs --commands--> scheduler --> processes --output--> report
parts --> release --commands--> processes --results--> record
"""
