/** The tables that ./migrations create, in camel case. */
export interface Tables {
	cards: { card: string; balanceMinor: number };
}
