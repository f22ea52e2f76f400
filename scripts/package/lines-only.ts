/** Shrinks a source map by dropping the columns of the source. The format is at https://tc39.es/ecma426/#sec-mappings. */

const digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/** Keeps the segments at which another line of the source begins. Each number of a segment is relative to the segment before it. */
export function linesOnly(mappings: string): string {
  const shrink = (segments: string): string => {
    const kept: string[] = [];
    let columns = 0;
    for (const segment of segments.split(",")) {
      const [column = 0, source, line = 0] = decode(segment);
      columns += column;
      if (source === undefined || (kept.length > 0 && source === 0 && line === 0)) continue;
      kept.push([columns, source, line, 0].map(encode).join(""));
      columns = 0;
    }
    return kept.join(",");
  };
  return mappings.split(";").map(shrink).join(";");
}

/** A digit has five bits of a number, and a sixth that says that more follow. The number's lowest bit is its sign. */
function decode(segment: string): number[] {
  const numbers: number[] = [];
  let [bits, shift] = [0, 0];
  for (const character of segment) {
    const digit = digits.indexOf(character);
    bits |= (digit & 31) << shift;
    shift += 5;
    if (digit >= 32) continue;
    numbers.push(bits & 1 ? -(bits >> 1) : bits >> 1);
    bits = 0;
    shift = 0;
  }
  return numbers;
}

function encode(number: number): string {
  let text = "";
  let bits = number < 0 ? (-number << 1) | 1 : number << 1;
  for (; bits >= 32; bits >>= 5) text += digits.charAt(32 | (bits & 31));
  return text + digits.charAt(bits);
}
