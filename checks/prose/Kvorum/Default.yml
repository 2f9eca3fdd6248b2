extends: existence
message: "Introduce a default value with 'Default:' instead of '%s'."
level: error
nonword: true
tokens:
  - 'Without\s(?:it|them):'
