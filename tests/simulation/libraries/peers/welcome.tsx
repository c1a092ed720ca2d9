import { Body, Button, Heading, Html, Preview, render, Tailwind } from 'react-email';

function Welcome({ name }: { readonly name: string }) {
	return (
		<Html lang="en">
			<Tailwind>
				<Body>
					<Preview>Welcome aboard</Preview>
					<Heading className="font-bold">Hello, {name}!</Heading>
					<Button href="https://app.example/start">Start</Button>
				</Body>
			</Tailwind>
		</Html>
	);
}

export function welcome(name: string): Promise<string> {
	return render(<Welcome name={name} />);
}
