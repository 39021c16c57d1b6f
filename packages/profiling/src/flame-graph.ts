/**
 * Renders a flame graph as a script-free SVG. Width is proportional to cost, callers are above their callees, and a
 * tooltip shows the full name.
 */
import { formatSize } from '@tessera/base';
import type { FrameTree } from './frame-tree.ts';
import type { ProfileKind } from './profile-archive.ts';

const WIDTH = 1200;
const ROW = 17;
/** Narrower frames are omitted. They would be invisible, and a heap profile has thousands of them. */
const WIDTH_MIN = 0.3;
const TEXT_WIDTH_MIN = 30;
const CHARACTER_WIDTH = 6.6;
const TOP = 40;

export function flameGraph(tree: FrameTree, kind: ProfileKind, title: string): string {
  const boxes: string[] = [];
  const amount = (value: number): string => (kind === 'heap' ? formatSize(value) : `${value} samples`);
  let depthMax = 0;
  const draw = (node: FrameTree, x: number, depth: number): void => {
    const width = (node.value / Math.max(1, tree.value)) * WIDTH;
    if (width < WIDTH_MIN) return;
    depthMax = Math.max(depthMax, depth);
    const y = TOP + depth * ROW;
    const share = ((100 * node.value) / Math.max(1, tree.value)).toFixed(1);
    const text = width < TEXT_WIDTH_MIN ? '' : node.name.slice(0, Math.floor(width / CHARACTER_WIDTH));
    boxes.push(
      `<g><title>${escapeXml(node.name)}: ${amount(node.value)}, ${share}%</title>` +
        `<rect x="${x.toFixed(1)}" y="${y}" width="${width.toFixed(1)}" height="${ROW - 1}" fill="${colour(node.name)}"/>` +
        `<text x="${(x + 3).toFixed(1)}" y="${y + 12}">${escapeXml(text)}</text></g>`,
    );
    let at = x;
    for (const child of [...node.children].sort((a, b) => b.value - a.value)) {
      draw(child, at, depth + 1);
      at += (child.value / Math.max(1, tree.value)) * WIDTH;
    }
  };
  draw(tree, 0, 0);
  const height = TOP + (depthMax + 1) * ROW + 10;
  return `<?xml version="1.0" encoding="UTF-8"?>
<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="monospace" font-size="11">
<rect width="100%" height="100%" fill="#fff"/>
<text x="${WIDTH / 2}" y="24" text-anchor="middle" font-size="16">${escapeXml(title)}</text>
${boxes.join('\n')}
</svg>
`;
}

/** Derives a stable colour between red and yellow from a function name. */
function colour(name: string): string {
  let hash = 0;
  for (let i = 0; i < name.length; i++) hash = (hash * 31 + name.charCodeAt(i)) % 9973;
  return `hsl(${hash % 55}, 85%, ${68 + (hash % 12)}%)`;
}

function escapeXml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
