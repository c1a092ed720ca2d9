/** Rows of `flotilla_migrations` that keep an app from starting. Every earlier version rejects them too, as unknown migrations. */
export const blockingMarks = {
	restoring: {
		name: 'flotilla-restore-incomplete',
		problem: 'has an incomplete restore. Run `flotilla restore` or `flotilla move` again',
	},
	moved: {
		name: 'flotilla-moved-away',
		problem:
			"was moved by `flotilla move`. Use the new location, or repeat the command if it was interrupted. To return to this old state, delete the row 'flotilla-moved-away' from flotilla_migrations",
	},
} as const;
