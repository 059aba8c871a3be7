//! Mutual TLS with the deployment's own authority. An identity is a URI among the subject
//! alternative names of a certificate. Host names are not checked.

use crate::settings::Credentials;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, ring, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::version::TLS13;
use rustls::{ClientConfig, ClientConnection, Connection, DigitallySignedStruct, RootCertStore};
use rustls::{ServerConfig, ServerConnection, SignatureScheme};
use std::error::Error;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone)]
pub struct Tls {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
    /// What this process's own certificate says. The expiry is in seconds since 1970.
    pub identities: Vec<String>,
    pub expiry: u64,
}

impl Tls {
    /// Fails if the credentials are malformed, or if the key is not that of the certificate.
    pub fn new(credentials: &Credentials) -> Result<Tls, Box<dyn Error>> {
        let certificates = |text: &str| {
            CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>()
        };
        let chain = certificates(&credentials.cert)?;
        let own = chain.first().ok_or("tls.crt holds no certificate")?;
        let (identities, expiry) = (identities_of(own), expiry_of(own)?);
        let key = PrivateKeyDer::from_pem_slice(credentials.key.as_bytes())
            .map_err(|_| "tls.key holds no key")?;
        let mut roots = RootCertStore::empty();
        for authority in certificates(&credentials.ca)? {
            roots.add(authority)?;
        }
        let roots = Arc::new(roots);
        let provider = Arc::new(provider());
        let algorithms = provider.signature_verification_algorithms;
        let clients =
            WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build()?;
        let mut server = ServerConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(clients)
            .with_single_cert(chain.clone(), key.clone_key())?;
        let mut client = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(AnyHostName { roots, algorithms }))
            .with_client_auth_cert(chain, key)?;
        // Every connection presents its certificate, which may have expired since the last one.
        server.send_tls13_tickets = 0;
        client.resumption = Resumption::disabled();
        Ok(Tls { client: client.into(), server: server.into(), identities, expiry })
    }

    pub fn accept(&self) -> io::Result<Connection> {
        ServerConnection::new(self.server.clone()).map(Connection::from).map_err(io::Error::other)
    }

    /// The caller must check the peer's identities after the handshake.
    pub fn connect(&self) -> io::Result<Connection> {
        let unnamed = ServerName::from(Ipv4Addr::UNSPECIFIED);
        ClientConnection::new(self.client.clone(), unnamed)
            .map(Connection::from)
            .map_err(io::Error::other)
    }
}

/// `ring` builds without cmake. It has no post-quantum key exchange, and neither has Node.js 20.
#[allow(deprecated)]
fn provider() -> CryptoProvider {
    let cipher_suites = vec![ring::cipher_suite::TLS13_AES_128_GCM_SHA256];
    CryptoProvider { cipher_suites, ..ring::default_provider() }
}

/// Accepts every server certificate that the authority has issued.
#[derive(Debug)]
struct AnyHostName {
    roots: Arc<RootCertStore>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for AnyHostName {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer,
        intermediates: &[CertificateDer],
        _name: &ServerName,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let parsed = ParsedCertificate::try_from(certificate)?;
        verify_server_cert_signed_by_trust_anchor(
            &parsed,
            &self.roots,
            intermediates,
            now,
            self.algorithms.all,
        )?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _certificate: &CertificateDer,
        _signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Err(rustls::PeerIncompatible::Tls12NotOffered.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

pub fn identities_of(certificate: &CertificateDer) -> Vec<String> {
    let parsed = webpki::EndEntityCert::try_from(certificate);
    parsed.map_or(Vec::new(), |parsed| parsed.valid_uri_names().map(String::from).collect())
}

/// The library has no accessor for the expiry, but names it when it checks a later time.
fn expiry_of(certificate: &CertificateDer) -> Result<u64, Box<dyn Error>> {
    let never = UnixTime::since_unix_epoch(Duration::from_secs(u64::MAX));
    let parsed =
        webpki::EndEntityCert::try_from(certificate).map_err(|_| "tls.crt is malformed")?;
    match parsed.verify_for_usage(&[], &[], &[], never, webpki::KeyUsage::server_auth(), None, None)
    {
        Err(webpki::Error::CertExpired { not_after, .. }) => Ok(not_after.as_secs()),
        _ => Err("tls.crt has no valid period".into()),
    }
}

pub fn node_identity(name: &str) -> String {
    format!("urn:compart:node:{name}")
}

/// Returns true if an identity may use the ids `first` to `last` of an external role.
pub fn covers_clients(identity: &str, role: &str, first: u64, last: u64) -> bool {
    let range = || {
        let ids =
            identity.strip_prefix("urn:compart:client:")?.strip_prefix(role)?.strip_prefix(':')?;
        let (low, high) = ids.split_once('-')?;
        Some(low.parse::<u64>().ok()?..=high.parse().ok()?)
    };
    range().is_some_and(|range| range.contains(&first) && range.contains(&last))
}

pub fn random_bytes<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    let filled = provider().secure_random.fill(&mut bytes);
    filled.map(|()| bytes).map_err(|_| io::Error::other("the system has no random numbers"))
}

#[test]
fn a_client_identity_covers_its_role_and_range_only() {
    let identity = "urn:compart:client:shopper:10-19";
    assert!(covers_clients(identity, "shopper", 10, 19));
    assert!(!covers_clients(identity, "shopper", 9, 19));
    assert!(!covers_clients(identity, "shopper", 10, 20));
    assert!(!covers_clients(identity, "shop", 10, 19));
}
