import { render } from 'preact';
import { Frame } from './view/frame.tsx';

render(<Frame />, document.getElementById('page') as HTMLElement);
