// An app with an agent inside. Its arguments are the home and, the first time, a token of the agent "desk".

#import "MyelinAgent.h"

static void say(const char *prefix, NSData *text) {
  printf("%s%.*s\n", prefix, (int)[text length], (const char *)[text bytes]);
  fflush(stdout);
}

static NSData *bytes(NSString *text) { return [text dataUsingEncoding:NSUTF8StringEncoding]; }

@interface Greeter : NSObject <MyelinDelegate>
@end

@implementation Greeter
- (NSData *)agent:(MyelinAgent *)agent message:(NSData *)payload type:(NSString *)type from:(NSString *)peer {
  if ([type isEqualToString:@"note"]) say("note: ", payload);
  NSMutableData *answer = [NSMutableData dataWithBytes:"Hello, " length:7];
  [answer appendData:payload];
  return answer;
}
@end

static BOOL join(MyelinAgent *agent, NSString *token, NSError **error) {
  if (![agent join:token error:error]) return NO;
  NSData *answer = [agent request:bytes([NSString stringWithUTF8String:"Zoë 🙂"]) type:@"greet" to:@"desk" error:error];
  if (answer == nil) return NO;
  say("", answer);
  NSString *peers = [agent call:@"peers" parameters:@"{}" error:error];
  return peers != nil && [agent mail:bytes(peers) type:@"note" to:@"desk" error:error];
}

int main(int count, char **words) {
  NSAutoreleasePool *pool = [[NSAutoreleasePool alloc] init];
  NSError *error = nil;
  Greeter *greeter = [[[Greeter alloc] init] autorelease];
  NSString *home = [NSString stringWithUTF8String:count > 1 ? words[1] : "phone"];
  MyelinAgent *agent = [MyelinAgent embedWithHome:home name:@"phone" error:&error];
  if ([agent handleType:@"greet" with:greeter error:&error]) {
    say("", bytes([agent agentId]));
    BOOL isReady = [agent handleType:@"note" with:greeter error:&error] &&
                   (count < 3 || join(agent, [NSString stringWithUTF8String:words[2]], &error));
    while (isReady && [agent pollWithTimeout:-1 error:&error]) {}
  }
  fprintf(stderr, "%s: %s\n", [[[error userInfo] objectForKey:@"code"] UTF8String], [[error localizedDescription] UTF8String]);
  [pool drain];
  return 1;
}
