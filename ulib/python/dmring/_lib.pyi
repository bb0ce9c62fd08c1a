from typing import Any

ffi: Any
lib: Any
bind: Any
receive: Any
parse_headers: Any
