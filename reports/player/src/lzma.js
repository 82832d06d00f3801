// LZMA, as `xz --format=lzma` writes it (I. Pavlov, "LZMA specification", 2015). Browsers unpack gzip themselves, but gzip
// finds repetitions within 32 KB only. The engine repeats itself over megabytes: LZMA halves its size.

/** Unpacks a file whose header states the length. It names nothing of this module, so that a worker can have it. */
export function unlzma(input) {
  const header = new DataView(input.buffer, input.byteOffset, 18);
  const [literalBits, lowBits, placeBits] = [input[0] % 9, Math.floor(input[0] / 9) % 5, Math.floor(input[0] / 45)];
  const output = new Uint8Array(Number(header.getBigUint64(5, true)));
  let [range, code, at] = [0xffffffff, header.getUint32(14), 18];

  /** Probabilities of a zero, of 2048. */
  const chances = (count) => new Uint16Array(count).fill(1024);
  const more = () => {
    if (range >= 0x1000000) return;
    range *= 256;
    code = code * 256 + input[at];
    at += 1;
  };
  const bit = (own, i) => {
    const chance = own[i];
    const bound = (range >>> 11) * chance;
    const isOne = code >= bound;
    if (isOne) {
      range -= bound;
      code -= bound;
      own[i] = chance - (chance >> 5);
    } else {
      range = bound;
      own[i] = chance + ((2048 - chance) >> 5);
    }
    more();
    return isOne ? 1 : 0;
  };
  const evenBits = (count) => {
    let value = 0;
    for (let i = 0; i < count; i += 1) {
      range >>>= 1;
      const isOne = code >= range;
      if (isOne) code -= range;
      more();
      value = value * 2 + (isOne ? 1 : 0);
    }
    return value;
  };
  const number = (own, from, bits) => {
    let node = 1;
    for (let i = 0; i < bits; i += 1) node = node * 2 + bit(own, from + node);
    return node - (1 << bits);
  };
  const reversed = (own, from, bits) => {
    let [node, value] = [1, 0];
    for (let i = 0; i < bits; i += 1) {
      const next = bit(own, from + node);
      node = node * 2 + next;
      value += next << i;
    }
    return value;
  };
  const lengths = () => ({ choice: chances(2), low: chances(128), middle: chances(128), high: chances(256) });
  const length = ({ choice, low, middle, high }, place) => {
    if (!bit(choice, 0)) return 2 + number(low, place * 8, 3);
    return bit(choice, 1) ? 18 + number(high, 0, 8) : 10 + number(middle, place * 8, 3);
  };

  const literals = chances(0x300 << (literalBits + lowBits));
  const [isMatch, isLong] = [chances(192), chances(192)];
  const [isOld, isNotLast, isNotSecond, isNotThird] = [chances(12), chances(12), chances(12), chances(12)];
  const [slots, near, far] = [chances(256), chances(128), chances(16)];
  const [newLengths, oldLengths] = [lengths(), lengths()];
  const back = [0, 0, 0, 0];
  let [state, end] = [0, 0];

  const literal = () => {
    const before = end > 0 ? output[end - 1] : 0;
    const from = 0x300 * (((end & ((1 << lowBits) - 1)) << literalBits) + (before >> (8 - literalBits)));
    let symbol = 1;
    // After a match, the byte that would have gone on with it is no good guess, but a hint.
    if (state >= 7) {
      let hint = output[end - back[0] - 1];
      let isLike = true;
      while (isLike && symbol < 0x100) {
        const expected = hint >> 7;
        hint = (hint << 1) & 0xff;
        const next = bit(literals, from + ((1 + expected) << 8) + symbol);
        symbol = symbol * 2 + next;
        isLike = next === expected;
      }
    }
    while (symbol < 0x100) symbol = symbol * 2 + bit(literals, from + symbol);
    output[end] = symbol & 0xff;
    end += 1;
    state = state < 4 ? 0 : state < 10 ? state - 3 : state - 6;
  };
  const distance = (size) => {
    const slot = number(slots, Math.min(size - 2, 3) * 64, 6);
    if (slot < 4) return slot;
    const bits = (slot >> 1) - 1;
    const least = (2 + (slot & 1)) * 2 ** bits;
    return least + (slot < 14 ? reversed(near, least - slot, bits) : evenBits(bits - 4) * 16 + reversed(far, 0, 4));
  };

  while (end < output.length) {
    const place = end & ((1 << placeBits) - 1);
    if (!bit(isMatch, state * 16 + place)) {
      literal();
      continue;
    }
    let size = 1;
    if (!bit(isOld, state)) {
      size = length(newLengths, place);
      back.unshift(distance(size));
      back.pop();
      state = state < 7 ? 7 : 10;
    } else {
      let which = 0;
      if (bit(isNotLast, state)) which = bit(isNotSecond, state) ? 2 + bit(isNotThird, state) : 1;
      const isShort = which === 0 && !bit(isLong, state * 16 + place);
      back.unshift(...back.splice(which, 1));
      if (!isShort) size = length(oldLengths, place);
      state = isShort ? (state < 7 ? 9 : 11) : state < 7 ? 8 : 11;
    }
    for (const until = Math.min(end + size, output.length); end < until; end += 1) output[end] = output[end - back[0] - 1];
  }
  return output;
}
