//! Base64 with padding (RFC 4648, section 4). The package has no dependencies.

const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

pub fn encode(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len().div_ceil(3) * 4);
    for group in bytes.chunks(3) {
        let bits = (0..3).fold(0, |bits, at| {
            bits << 8 | *group.get(at).unwrap_or(&0) as usize
        });
        for at in 0..4 {
            let digit = DIGITS[bits >> (18 - 6 * at) & 63] as char;
            text.push(if at <= group.len() { digit } else { '=' });
        }
    }
    text
}

/// Skips the padding, and all else that is no digit.
pub fn decode(text: &str) -> Vec<u8> {
    let digit = |one| DIGITS.iter().position(|digit| *digit == one);
    let (mut bytes, mut bits, mut count) = (Vec::new(), 0, 0);
    for value in text.bytes().filter_map(digit) {
        (bits, count) = ((bits << 6 | value) & 0xfff, count + 6);
        if count >= 8 {
            count -= 8;
            bytes.push((bits >> count) as u8);
        }
    }
    bytes
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_vectors_of_rfc_4648() {
        let texts = [
            "", "Zg==", "Zm8=", "Zm9v", "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy",
        ];
        for (length, text) in texts.into_iter().enumerate() {
            assert_eq!(super::encode(&b"foobar"[..length]), text);
            assert_eq!(super::decode(text), &b"foobar"[..length]);
        }
    }
}
