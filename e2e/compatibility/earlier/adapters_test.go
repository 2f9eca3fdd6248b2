package earlier

// An adapter lets old tests compile after a change of internal code. It must change no command, input or expectation.
type adapter struct {
	scope
	edits []edit
}

func adapters() []adapter {
	return []adapter{
		{scope{"0.7.0 0.8.0", toolsTests}, []edit{
			{"FailedCallsTest.java", `genesis, 1, 0, false)`, `genesis, 1, io.kvorum.protocol.internal.MachineState.getDefaultInstance())`},
		}},
		// These waited for a mirror's probe. Two of them now fail, and would otherwise take minutes to do so.
		{scope{"0.8.0", serverTests}, []edit{
			{"OwnSourceTest.java", `run(to.url, "history", probe).output().lines().count() > sent + 1`, `run(to.url, "get", key).output().contains("following")`},
			{"OwnSourceTest.java", `mirror.await(mirror::err, "cannot notice`, `mirror.await(mirror::err, "copying"); assertThat(mirror.err()).contains("cannot notice`},
			{"OwnSourceTest.java", `assertThat(last.error(1))`, `assertThat(last.err()).contains(REFUSAL); assertThat(last.error(1))`},
		}},
		{scope{"0.7.0", pluginTests}, []edit{
			moved("io.kvorum.operator.desired.Examples", "io.kvorum.operator.cluster.desired.Examples"),
			moved("io.kvorum.operator.runtime.OperatorVersion", "io.kvorum.operator.shared.runtime.OperatorVersion"),
			moved("io.kvorum.operator.status.StatusAuthor", "io.kvorum.operator.cluster.status.StatusAuthor"),
			{"PluginTest.java", "implements Objects {", "implements Objects {" +
				" public List<KvorumOperation> operations() { return List.copyOf(asked); }" +
				" public boolean deleteUnchanged(KvorumOperation operation) { return asked.remove(operation); }"},
			moved("io.kvorum.operator.desired.AdvisedCommand", "io.kvorum.operator.shared.status.AdvisedCommand"),
		}},
	}
}

func moved(from, to string) edit { return edit{"*.java", "import " + from + ";", "import " + to + ";"} }
