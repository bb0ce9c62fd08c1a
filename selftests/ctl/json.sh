# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of ctl.sh
#
# Cases of ctl.sh: the encoding of payloads by "recv json"

about[json_bytes]='"recv json" agrees with Python on text and binary data of every length'
t_json_bytes() {
	python3 - "$tmp" <<-'EOT'
		import base64, json, random, sys
		rng = random.Random(1)
		text = [c.encode() for c in 'a"\\/\t\r\x80\u07ff\u0800\ud7ff\ue000\U00010000\U0010ffff']
		bad_bytes = [b"\0", b"\x1f", b"\x7f", b"\x80", b"\xc1\xbf", b"\xe0\x9f\xbf", b"\xed\xa0\x80",
		             b"\xf0\x8f\xbf\xbf", b"\xf4\x90\x80\x80", b"\xf0\x90\x80", b"\xff"]
		with open(f"{sys.argv[1]}/lines", "wb") as lines, open(f"{sys.argv[1]}/wanted", "wb") as wanted:
		    for n in range(2000):
		        parts = rng.choices([b"x" * rng.randrange(70), *text], k=n % 100)
		        parts.insert(rng.randint(0, len(parts)), rng.choice(bad_bytes) if n % 3 else b"")
		        line = b"".join(parts)
		        data = {"base64": base64.b64encode(line).decode()} if n % 3 else line.decode()
		        lines.write(line + b"\n")
		        wanted.write(json.dumps({"topic": None, "headers": [], "data": data},
		                                ensure_ascii=False, separators=(",", ":")).encode() + b"\n")
	EOT
	run 0 ring add t
	start all recv t timeout 60 json count 2000
	expect_members t 1
	run 0 send t <"$tmp/lines"

	ended all
	succeeds cmp "$tmp/wanted" "$tmp/all.out"
}
