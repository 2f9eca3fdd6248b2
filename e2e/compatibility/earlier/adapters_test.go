package earlier

// An adapter lets old tests compile after a change of internal code. It must change no command, input or expectation.
type adapter struct {
	scope
	edits []edit
}

func adapters() []adapter {
	return []adapter{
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
