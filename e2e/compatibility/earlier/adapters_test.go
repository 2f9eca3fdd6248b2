package earlier

// An adapter lets old tests compile after a change of internal code. It must change no command, input or expectation.
type adapter struct {
	scope
	edits []edit
}

func adapters() []adapter {
	failPoint := moved("io.kvorum.mvcc.FailPoint", "io.kvorum.files.FailPoint")
	const continuity = "io.kvorum.server.backup.repository.HistoryBackups::isContinuous"
	return []adapter{
		{scope{"0.6.0", serverTests}, []edit{
			failPoint,
			{"HistoryFollowersTest.java", " timer,\n", " new io.kvorum.server.duty.Duties(io.kvorum.server.duty.DutyClock.SYSTEM, timer),\n"},
		}},
		{scope{"0.6.0", toolsTests}, []edit{
			failPoint,
			{"FailedCallsTest.java", "false, home,", "false, " + continuity + ", home,"},
			{"RestoreTimeTest.java", "false,\n              temp,", "false,\n" + continuity + ", temp,"},
		}},
		{scope{"0.6.0 0.7.0", pluginTests}, []edit{
			moved("io.kvorum.operator.desired.Examples", "io.kvorum.operator.cluster.desired.Examples"),
			moved("io.kvorum.operator.runtime.OperatorVersion", "io.kvorum.operator.shared.runtime.OperatorVersion"),
			moved("io.kvorum.operator.status.StatusAuthor", "io.kvorum.operator.cluster.status.StatusAuthor"),
			{"PluginTest.java", "implements Objects {", "implements Objects {" +
				" public List<KvorumOperation> operations() { return List.copyOf(asked); }" +
				" public boolean deleteUnchanged(KvorumOperation operation) { return asked.remove(operation); }"},
		}},
		{scope{"0.7.0", pluginTests}, []edit{
			moved("io.kvorum.operator.desired.AdvisedCommand", "io.kvorum.operator.shared.status.AdvisedCommand"),
		}},
	}
}

func moved(from, to string) edit { return edit{"*.java", "import " + from + ";", "import " + to + ";"} }
