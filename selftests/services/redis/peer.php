<?php
// SPDX-License-Identifier: GPL-2.0-only
// peer.php URL: broadcasts each line of input as a Laravel event, and prints "failed" on an error

require 'Illuminate/autoload.php';

$config = ['default' => ['url' => $argv[1]]];
$redis = new Illuminate\Redis\RedisManager(null, 'phpredis', $config);
$broadcaster = new Illuminate\Broadcasting\Broadcasters\RedisBroadcaster($redis);
while ($line = fgets(STDIN)) {
    try {
        $broadcaster->broadcast(['orders', 'private-7'], trim($line));
    } catch (RedisException) {
        echo "failed\n";
    }
}
