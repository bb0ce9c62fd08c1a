// SPDX-License-Identifier: GPL-2.0-only
// tools/setup puts this beside the packages that it imports.
import js from "@eslint/js";
import globals from "globals";

export default [
	js.configs.recommended,
	{ files: ["**/*.js"], languageOptions: { globals: globals.browser } },
	{ files: ["**/*.mjs"], languageOptions: { globals: globals.node } },
];
