extends: occurrence
message: "This sentence has more than 45 words. Split it, or use a list."
level: error
scope: sentence
max: 45
token: '[^\s]+'
