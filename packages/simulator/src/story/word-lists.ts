// Guesses from English names. They only shorten a story and steer a workload, so no verdict may rest on them.

import { identifiersAmong } from '../recording/statements/identifiers.ts';

/** Whether the name of a column or a field suggests that it identifies something. */
export function isKeyColumn(name: string): boolean {
	return /(?:^|_)(?:id|key|code|number|name|sku|ref)$|(?:Id|Key|Code|Number|Ref)$/.test(name);
}

/** Returns the strings in a value, and the numbers whose names suggest an id. */
export function identifiersIn(value: unknown, name = ''): readonly string[] {
	return identifiersAmong(value, isKeyColumn, name);
}

/** Whether a column has the time of the last change of its row. Every write sets it, so no two writes conflict in it. */
export function isTimeOfChange(column: string): boolean {
	return /(?:updated|changed|modified)_?(?:at|on|ms|time|date|$)/.test(column);
}
