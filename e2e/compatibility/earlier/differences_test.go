package earlier

// A difference is a change of behaviour that old tests notice. Remove it when its release is no longer tested.
type difference struct {
	scope
	// A deliberate change quotes an upgrade checklist, and the correction of a wrong result quotes CHANGELOG.md.
	// Write links as their text.
	checklist, correction string
	// tests are those that fail because of it, as CLASS.METHOD.
	tests []string
	// edits make the tests expect the new behaviour, so that their other assertions still count. Keep them as narrow as possible.
	edits []edit
}

func differences() []difference {
	const kubernetes = "UndoKubernetesTest.java"
	const keep, majority = `"--bump-revision=0", `, `"--initial-cluster-wait-for-all=false"`
	return []difference{
		{
			scope:     scope{"0.7.0 0.8.0", toolsTests},
			checklist: "Ask the running cluster for its revision",
			tests: []string{
				"BackupCommandsTest.leases_users_alarms_and_the_new_identity",
				"StandbyBackupTest.aChainRestoresEveryRevisionOfALargeEntryAndContinuesAcrossGaps",
			},
			edits: []edit{
				{"BackupCommandsTest.java",
					`assertThat(restored.get("revision").getAsLong()).isEqualTo(restored.get("restoredRevision").getAsLong() + 1_000_000_000L);`,
					`assertThat(restored.has("revision")).isFalse();`},
				{"StandbyBackupTest.java", `.contains("2000000022")`, `.contains("\"restoredRevision\":22")`},
			},
		},
		{
			scope:     scope{"0.7.0 0.8.0", toolsTests},
			checklist: "that must keep its revisions",
			tests: []string{
				"ExportCommandTest.a_killed_and_a_stopped_member_give_all_that_was_acknowledged",
				"ImportCommandTest.a_member_serves_what_was_imported",
				"ImportCommandTest.wrong_options",
				"MirrorTest.goes_on_behind_an_imported_snapshot",
			},
			edits: []edit{
				{"ExportCommandTest.java", `"--data-dir", temp.resolve("again")`, keep + `"--data-dir", temp.resolve("again")`},
				{"ImportCommandTest.java", `data.toString(), "--initial-cluster-token=other"`, `data.toString(), ` + keep + `"--initial-cluster-token=other"`},
				{"ImportCommandTest.java",
					`"--bump-revision=5", "--data-dir", temp.resolve("m0").toString())).isEqualTo(2)`,
					`"--bump-revision=-5", "--data-dir", temp.resolve("m0").toString())).isEqualTo(1)`},
				{"ImportCommandTest.java", "must be given together", "must be between 0 and"},
				{"MirrorTest.java", `.execute(file.toString(), "--data-dir"`, `.execute(file.toString(), ` + keep + `"--data-dir"`},
			},
		},
		{
			scope:     scope{"0.7.0 0.8.0", serverTests},
			checklist: "Start all members of a new cluster before you wait",
			tests: []string{
				"ServerTest.a_forced_member_with_a_token_is_another_cluster_from_then_on",
				"ServerTest.a_member_that_joins_a_forced_one_knows_nothing_of_those_that_were_dropped",
				"ServerTest.a_member_that_restarts_without_a_quorum_serves_what_needs_none",
			},
			edits: []edit{
				{"ServerTest.java", "start(0, 3);\n    Server second = start(1, 3);", "start(0, 3, " + majority + ");\n    Server second = start(1, 3, " + majority + ");"},
				{"ServerTest.java", `= start(0, 3, "--election-timeout=500"`, `= start(0, 3, ` + majority + `, "--election-timeout=500"`},
				{"ServerTest.java", `= start(1, 3, "--election-timeout=500"`, `= start(1, 3, ` + majority + `, "--election-timeout=500"`},
			},
		},
		{
			scope:     scope{"0.7.0 0.8.0", toolsTests},
			checklist: "`--latest` now fails if a newer backup may be unreadable or missing",
			tests:     []string{"BackupCommandsTest.a_full_backup_and_its_deltas_restore_to_every_revision_and_to_a_time"},
			edits: []edit{{"BackupCommandsTest.java",
				`"--latest", "--checksums-only"), world.run(0, "restore", "--latest",`,
				`"--id=second", "--checksums-only"), world.run(0, "restore", "--id=second",`}},
		},
		{
			scope:     scope{"0.8.0", serverTests},
			checklist: "A ring of mirrors ends at the first write that comes back",
			tests:     []string{"OwnSourceTest.aMirrorThatMayNotReadTheProbeSaysSoAndRuns", "OwnSourceTest.theMirrorThatClosesARingEndsWhateverThePositionKeys"},
			edits: []edit{
				{"OwnSourceTest.java", `.contains("cannot notice a ring`, `.doesNotContain("cannot notice a ring`},
				// Any mirror of a ring that copies their positions may be the one that ends.
				{"OwnSourceTest.java", `"2, ''", `, ``},
				{"OwnSourceTest.java", `assertThat(last.err()).contains(REFUSAL); assertThat(last.error(1)).contains(REFUSAL);`,
					`run(first.url, "put", "b/1", "x").output(); assertThat(last.error(1)).contains("has changed the key b/1");`},
			},
		},
		{
			scope:     scope{"0.8.0", serverTests},
			checklist: "must expect exit code 3 for an encrypted object",
			tests: []string{
				"UndoAccidentsTest.anEncryptedObjectThatMayBeMarkedGetsAWarning",
				"UndoAccidentsTest.onlyAnUpdateOfTheSizeOfAMarkIsLeftOutOfAnEncryptedObject",
			},
			edits: []edit{
				{"UndoAccidentsTest.java", "assertThat(world.run(\"undo --kubernetes secret/shop/held\").output())\n        .contains(\"update began",
					`CommandRun run = world.run("undo --kubernetes secret/shop/held"); run.error(3); assertThat(run.out()).contains("began`},
				{"UndoAccidentsTest.java", `assertThat(preview.error(0)).contains("shop/held", "--rev=" + marked).doesNotContain("rotated");`,
					`preview.error(3);
					world.runPrinted(world.runPrinted(preview.out().split("If it was an edit")[0]).output()).output();
					preview = world.runPrinted(preview.out());
					preview.output();`},
			},
		},
		{
			scope:     scope{"0.7.0 0.8.0", serverTests},
			checklist: "must expect exit code 3 for an encrypted object or namespace",
			tests:     []string{"UndoKubernetesTest.thePreviewEstimatesWhenTheDeletionOfAnEncryptedNamespaceBegan"},
			edits: []edit{{kubernetes,
				"assertThat(preview.output()).contains(\"Source: revision \" + good + \" \");\n    assertThat(preview.err()).contains(\"is an estimate\");",
				`assertThat(preview.error(3)).contains("is an estimate");
				preview = world.runPrinted(preview.out().split("If it was an edit")[0]);
				assertThat(preview.output()).contains("Source: revision " + good + " ");`}},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "`kvorum del --dry-run` succeeds with a warning",
			tests:     []string{"UndoCommandTest.permissionForThePrefixSufficesAndTheSourceGetsNoCredentials"},
			edits: []edit{{"UndoCommandTest.java",
				`other --dry-run").error(1)).contains("permission denied")`,
				`other --dry-run").error(0)).contains("needs the permission to write")`}},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "`kvorum del` is atomic again for copies of Kubernetes objects",
			tests:     []string{"UndoKubernetesTest.anInterruptedDelStillPrintsTheValuesThatItHasDeleted"},
			edits: []edit{
				{kubernetes, `"/k/a", WIDGET`, `"/k/a/w", WIDGET`},
				{kubernetes, `"1\n/k/a\n"`, `"1\n/k/a/w\n"`},
			},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "with the schema of its kind",
			tests: []string{
				"UndoKubernetesTest.aContinuedRunChecksAgainWhatIsSafeAndKeepsWhatItLeavesOut",
				"UndoKubernetesTest.objectsAreNamedWithoutTheirData",
				"UndoKubernetesTest.whatExistsOrCannotComeBackSafelyIsNamedAndLeftOut",
			},
			edits: []edit{
				{kubernetes, `field(2, "hunter2")));`, `entry(2, "password", "hunter2")));`},
				{kubernetes, `object("Kind", key.`, `object(
					key.startsWith("persistentvolumes/") ? "PersistentVolume"
					: key.startsWith("persistentvolumeclaims/") ? "PersistentVolumeClaim"
					: key.startsWith("services/") ? "Service" : "Kind", key.`},
			},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "require a restart of kube-controller-manager",
			tests: []string{
				"UndoKubernetesTest.aContinuedRunChecksAgainWhatIsSafeAndKeepsWhatItLeavesOut",
				"UndoKubernetesTest.aNamespaceComesBackInOrderAfterACompactionAndAnInterruption",
				"UndoKubernetesTest.aRetypedCommandFindsItsPlanAfterTheDeletionIsCompacted",
				"UndoKubernetesTest.aRunIsIncompleteIfAnotherDeletionOfItsNamespaceHasBegun",
				"UndoKubernetesTest.aRunStopsWritingIntoANamespaceThatIsDeletedMeanwhile",
				"UndoKubernetesTest.anEncryptedNamespaceNeedsAPreviewAndAnEncryptedOwnerComesFirst",
				"UndoKubernetesTest.encryptedObjectsAreOrderedByTypeAndSurviveAnInterruption",
				"UndoKubernetesTest.thePreviewEstimatesWhenTheDeletionOfAnEncryptedNamespaceBegan",
			},
			// The flag --watch only saves ten seconds for each command.
			edits: []edit{{"UndoWorld.java", `CommandRun run(String words) {`, `CommandRun run(String words) {
				if (words.contains("--kubernetes") && !words.contains("--watch")) {
					words += " --controller-manager-restarted --watch=1ms";
				}`}},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "`kvorum undo --kubernetes` restores more",
			tests: []string{
				"UndoKubernetesTest.aNamespaceComesBackInOrderAfterACompactionAndAnInterruption",
				"UndoKubernetesTest.aRetypedCommandFindsItsPlanAfterTheDeletionIsCompacted",
				"UndoKubernetesTest.aRunStopsWritingIntoANamespaceThatIsDeletedMeanwhile",
				"UndoKubernetesTest.thePreviewNamesEarlierDeletionsInTheSelection",
				"UndoKubernetesTest.whatExistsOrCannotComeBackSafelyIsNamedAndLeftOut",
			},
			edits: []edit{
				{kubernetes, `"8 to create"`, `"9 to create"`},
				{kubernetes, `hasSize(8)`, `hasSize(9)`},
				{kubernetes, `"6 of the keys"`, `"7 of the keys"`},
				{kubernetes, `"namespaces/shop", "deployments/shop/web"`, `"namespaces/shop", "deployments/shop/web", "replicasets/shop/web-1"`},
				{kubernetes, "\"deployments/shop/web\");\n    assertThat(world.values(", `"deployments/shop/web", "replicasets/shop/web-1"); assertThat(world.values(`},
			},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "adds owner references last",
			tests:     []string{"UndoKubernetesTest.aNamespaceComesBackInOrderAfterACompactionAndAnInterruption"},
			edits: []edit{{kubernetes,
				"\"configmaps/shop/owned\",\n            \"secrets/shop/s\",\n            \"deployments/shop/web\"",
				`"secrets/shop/s", "deployments/shop/web", "configmaps/shop/owned"`}},
		},
		{
			// An object in plain text stays out if all live objects of its type are encrypted.
			scope:     scope{"0.7.0", serverTests},
			checklist: "and refuses more",
			tests:     []string{"UndoKubernetesTest.aNamespaceComesBackInOrderAfterACompactionAndAnInterruption"},
			edits:     []edit{{kubernetes, `configmaps/other/new"`, `secrets/other/new"`}},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "an object that another has replaced",
			tests:     []string{"UndoKubernetesTest.whatExistsOrCannotComeBackSafelyIsNamedAndLeftOut"},
			edits:     []edit{{kubernetes, `"exists /registry/secrets/shop/s"`, `"replaced /registry/secrets/shop/s"`}},
		},
		{
			scope:     scope{"0.7.0", serverTests},
			checklist: "`lost` instead of `unsafe`",
			tests:     []string{"UndoKubernetesTest.aRunIsIncompleteIfAnotherDeletionOfItsNamespaceHasBegun"},
			edits: []edit{{kubernetes,
				`"unsafe /registry/namespaces/shop (Kubernetes is deleting it"`,
				`"lost /registry/namespaces/shop (it was deleted again"`}},
		},
	}
}
