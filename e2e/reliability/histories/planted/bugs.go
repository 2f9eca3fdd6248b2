package main

// edit replaces a piece of source text that is there exactly once.
type edit struct{ old, new string }

// bug is a plausible mistake in one class.
type bug struct {
	name  string
	file  string // of the class, below store
	edits []edit
	run   []string // more flags of histories: faults in which it shows
	told  []string // one of these has to be said: a broken rule, or how a member notices by itself
}

var bugs = []bug{
	{
		name:  "acknowledged before fsync",
		file:  "raft/src/main/java/io/kvorum/raft/log/SegmentWriter.java",
		edits: []edit{{"      file.force();\n      options.observer().synced(", "      options.observer().synced("}},
		run:   []string{"-members", "1", "-kinds", "power cut"},
		told: []string{"watches agree", "what was acknowledged is there", "linearizable calls see what was told before they began",
			"a record is damaged, and a later one says that it was durable"},
	},
	{
		name:  "a read without ReadIndex",
		file:  "core/src/main/java/io/kvorum/server/propose/ReadIndexReads.java",
		edits: []edit{{"    node.readIndex(\n", "    if (node != null) {\n      completion.done(null);\n      return;\n    }\n    node.readIndex(\n"}},
		run:   []string{"-kinds", "pause,partition"},
		told:  []string{"linearizable calls see what was told before they began"},
	},
	{
		name:  "a lost watch event",
		file:  "core/src/main/java/io/kvorum/server/watch/WatchCore.java",
		edits: []edit{{"    watcher.next = past + 1;\n", "    watcher.next = past + 2;\n"}},
		run:   []string{"-members", "1", "-kinds", "pause"},
		told:  []string{"watches leave nothing out"},
	},
	{
		name:  "an early lease",
		file:  "core/src/main/java/io/kvorum/server/lease/Lease.java",
		edits: []edit{{"long full = deadlineAfter(now, ttlSeconds);", "long full = deadlineAfter(now, ttlSeconds - 1);"}},
		run:   []string{"-members", "1", "-kinds", "disk slow"},
		told:  []string{"a lease lasts its time"},
	},
	{
		name:  "a late lease",
		file:  "core/src/main/java/io/kvorum/server/lease/Lease.java",
		edits: []edit{{"long full = deadlineAfter(now, ttlSeconds);", "long full = deadlineAfter(now, ttlSeconds + 8);"}},
		run:   []string{"-members", "1", "-kinds", "disk slow"},
		told:  []string{"a lease ends with its time"},
	},
	{
		name: "an entry applied twice after a restart",
		file: "core/src/main/java/io/kvorum/server/apply/Machine.java",
		edits: []edit{
			{"  private long appliedIndex;\n", "  private long appliedIndex;\n  private boolean again;\n"},
			{"    appliedIndex = checkpoint.index();\n", "    appliedIndex = checkpoint.index();\n    again = appliedIndex > 0;\n"},
			{
				"    Result result = dispatch.apply(",
				"    if (again && kind == RequestKind.PUT) {\n      again = false;\n      dispatch.apply(entry.index(), kind, request, false);\n    }\n    Result result = dispatch.apply(",
			},
		},
		run:  []string{"-members", "1", "-kinds", "rolling restart"},
		told: []string{"watches agree", "a call happens once", "a call happens as it was answered", "calls are linearizable"},
	},
}
