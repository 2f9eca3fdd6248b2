# The word list. A key is a regular expression, and its value is what to write instead.
# Use \s for a space, so that a phrase is also found across a line break.
extends: substitution
message: "Write %s instead of '%s'."
level: error
ignorecase: true
swap:
  # Kubernetes
  '(?<!resource\s|type\s|service\s)definitions': CRDs
  '(?:the|its|our)\skinds(?!\sof)': the CRDs
  '(?<!volume\s|JWT\s|token\s)(?:a|the|its|their|each|every|no|own|new|old|retained|deleted)\sclaims?': PVC
  'rights': permissions or RBAC
  '(?:a|the|each|every|next|one|this)\spass(?!\sphrase|-)': reconcile
  'rungs?': rule
  'ladder': priority order
  '(?:a|the|each|every|next|one)\sroll(?![\s-](?:back|out))': rolling update
  # TLS
  '(?<!certificate\s)authorit(?:y|ies)': CA
  '(?<!subject\s)alternative\snames?': SAN
  # Storage and hardware
  'forc(?:e|es|ed|ing)\s(?:\w+\s){0,3}to\s(?:the\s|its\s)?disk': fsync
  'folders?': directory
  'processors?': CPU
  'start-?up\scache': AOT cache
  '99th\spercentile(?!\s\(p99)': p99
  '(?:the|its|their|all|no|of)\spairs(?!\sof)': key-value pairs
  # Requests and processes
  '(?<!DNS\s)answer(?:s|ed|ing)?': response or respond
  'tells': reports, returns or shows
  '(?:process|member|agent|operator|command|program)\sends(?!\sup)': exits
  '(?:is|are)\s(?:not\s)?(?:un)?well(?![\s-](?:below|above|within|under|known|formed|suited|tested))': healthy or unhealthy
  '(?:is|are|was|were)\saway(?!\sfrom)': unreachable or down
  '(?:in|takes?|took|leaves?)\soffice': leadership
  'dear(?:er)?': expensive
