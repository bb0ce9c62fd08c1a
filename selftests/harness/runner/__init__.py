# SPDX-License-Identifier: GPL-2.0-only
"""The parts of selftests/run-all.

table --suites--> jobs --commands--> scheduler --> processes --output--> report
"""
