// SPDX-License-Identifier: GPL-2.0-only
// The rules of ESLint. As for oxlint, .js is for browsers, and .mjs and .cjs are for Node.js.
'use strict';

const { configs } = require('@eslint/js');
const globals = require('globals');

module.exports = [
	configs.recommended,
	{ files: ['**/*.js'], languageOptions: { globals: globals.browser } },
	{ files: ['**/*.mjs'], languageOptions: { globals: globals.nodeBuiltin } },
	{
		files: ['**/*.cjs'],
		languageOptions: { globals: globals.node },
		rules: { strict: 'error' },
	},
	{
		files: ['**/*.[cm]js'],
		rules: { 'eqeqeq': 'error', 'no-var': 'error', 'prefer-const': 'error' },
	},
];
