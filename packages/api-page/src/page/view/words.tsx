import type { ComponentChildren } from 'preact';

/** A description from the document. Text between backticks is shown as code. */
export function Words({ text }: { readonly text: string }): ComponentChildren {
	return text.split('`').map((part, index) => (index % 2 === 1 ? <code>{part}</code> : part));
}

export function Paragraphs({ text }: { readonly text: string }): ComponentChildren {
	return text
		.split(/\n\s*\n/)
		.filter((paragraph) => paragraph.trim() !== '')
		.map((paragraph) => (
			<p>
				<Words text={paragraph} />
			</p>
		));
}
