# SPDX-License-Identifier: GPL-2.0-only
# peer.rb URL: like peer.mjs, with ActionCable and a channel of 400 bytes

require "active_support/all"
require "action_cable"

$stdout.sync = true
channel = "room:#{'x' * 395}"
server = ActionCable.server
server.config.logger = Logger.new(nil)
server.config.cable = { adapter: "redis", url: ARGV[0] }.with_indifferent_access
server.pubsub.subscribe(channel, ->(text) { puts JSON.parse(text) }, -> { puts "ready" })
$stdin.each_line { |line| server.broadcast(channel, line.strip) }
