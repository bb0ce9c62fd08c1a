// SPDX-License-Identifier: GPL-2.0-only
// One process runs all files, in this order.
import './arguments.mjs';
import './errors.mjs';
import './context.mjs';
import './signals.mjs';
import './iterators.mjs';
import './event-loop.mjs';
import './lifetime.mjs';
import './processes.mjs';
import './payloads.mjs';
import './private.mjs';
import './caches.mjs';
import './tables.mjs';
import './leaks.mjs';
