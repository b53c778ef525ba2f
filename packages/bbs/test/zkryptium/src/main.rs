//! Makes and verifies BBS proofs with zkryptium, for the tests. Bytes are in hexadecimal.
//!
//!     zkryptium-peer prove  KEY SIGNATURE HEADER SESSION INDEXES ALL_MESSAGES...
//!     zkryptium-peer verify KEY PROOF     HEADER SESSION INDEXES SHOWN_MESSAGES...

use zkryptium::bbsplus::keys::BBSplusPublicKey;
use zkryptium::schemes::{algorithms::BbsBls12381Sha256, generics::PoKSignature};

type Proof = PoKSignature<BbsBls12381Sha256>;

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let bytes = |at: usize| hex::decode(&words[at]).expect("hexadecimal");
    let key = BBSplusPublicKey::from_bytes(&bytes(1)).expect("a public key");
    let (header, session) = (bytes(3), bytes(4));
    let indexes: Vec<usize> = words[5].split(',').map(|one| one.parse().expect("an index")).collect();
    let messages: Vec<Vec<u8>> = (6..words.len()).map(bytes).collect();
    if words[0] == "prove" {
        let proof = Proof::proof_gen(&key, &bytes(2), Some(&header), Some(&session), Some(&messages), Some(&indexes));
        println!("{}", hex::encode(proof.expect("a proof").to_bytes()));
    } else {
        let proof = Proof::from_bytes(&bytes(2)).expect("a proof");
        let verdict = proof.proof_verify(&key, Some(&messages), Some(&indexes), Some(&header), Some(&session));
        println!("{}", verdict.is_ok());
    }
}
