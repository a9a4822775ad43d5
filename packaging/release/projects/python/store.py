import sys

import ashlar  # type: ignore[import]

ashlar.connect().table("playground", values="text", merge="latest")[sys.argv[1]] = "tea"
