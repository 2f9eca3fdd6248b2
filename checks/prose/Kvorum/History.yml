extends: existence
message: "'%s' refers to history or plans. The manual describes the product as it is."
level: error
nonword: true
tokens:
  - '\b[Nn]o\slonger\b(?!\sthan)'
  - '\b(?:Next|TODO|TBD):'
  - '\b[Cc]ommits?\s[0-9a-f]{7,40}\b'
  - '\b[Ii]ssues?\s#?\d+\b'
